import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PodFiles } from '@coffer/kubernetes-api';
import { describeEngine, openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { dearCertificate } from '@coffer/testing/certificates';
import { ApiServer, REVIEWER } from './api-server.fixture.ts';
import { KubernetesMethod } from './kubernetes.engine.ts';

const WEB = { bound_service_account_names: 'web', bound_service_account_namespaces: 'apps', token_policies: 'dev' };

describeEngine('kubernetes', new KubernetesMethod(), {
  kind: 'auth',
  prepare: async (engine) => {
    await engine.update('config', { kubernetes_host: 'https://127.0.0.1:1', disable_local_ca_jwt: true });
    await engine.update('role/plain', WEB);
  },
  unanswered: ['check'],
});

type Data = Readonly<Record<string, unknown>>;

const DENIED = { code: 'permission-denied', clientTexts: ['permission denied'] };

describe('kubernetes', () => {
  let server: ApiServer;
  let url: string;

  beforeEach(async () => {
    server = new ApiServer();
    url = await server.listen();
  });

  afterEach(() => server.close());

  async function withRole(role: Data = {}, config: Data = {}, type = new KubernetesMethod()): Promise<OpenEngine> {
    const engine = await openEngine(type, { kind: 'auth', conflicts: true });
    const local = { disable_local_ca_jwt: true };
    await engine.update('config', { kubernetes_host: url, token_reviewer_jwt: REVIEWER, ...local, ...config });
    await engine.update('role/web', { ...WEB, ...role });
    return engine;
  }

  const login = (engine: OpenEngine, jwt: string): ReturnType<OpenEngine['update']> =>
    engine.update('login', { role: 'web', jwt });

  it('logs a service account in whose token the API server knows', async () => {
    const engine = await withRole();
    const answer = await login(engine, await server.token('apps', 'web'));
    const metadata = {
      service_account_uid: 'uid-of-apps-web',
      service_account_name: 'web',
      service_account_namespace: 'apps',
      service_account_secret_name: '',
    };
    expect(answer?.login).toMatchObject({
      displayName: 'apps-web',
      policies: ['dev'],
      metadata: { ...metadata, role: 'web' },
      alias: { name: 'uid-of-apps-web', metadata },
    });
    expect(server.asked[0]).toBe(`POST /apis/authentication.k8s.io/v1/tokenreviews ${REVIEWER}`);
  });

  it('has each token review itself where there is no reviewer', async () => {
    const engine = await withRole({}, { token_reviewer_jwt: '' });
    const jwt = await server.token('apps', 'web');
    expect((await login(engine, jwt))?.login).toBeDefined();
    expect(server.asked[0]).toContain(jwt);
  });

  it('reads the token of its own pod anew for each login', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'pod-'));
    class InPod extends KubernetesMethod {
      protected override readonly pod = new PodFiles(folder);
    }
    const engine = await withRole({}, { token_reviewer_jwt: '', disable_local_ca_jwt: false }, new InPod());
    const jwt = await server.token('apps', 'web');
    writeFileSync(join(folder, 'token'), 'out of date\n');
    await expect(login(engine, jwt)).rejects.toMatchObject(DENIED);
    writeFileSync(join(folder, 'token'), `${REVIEWER}\n`);
    expect((await login(engine, jwt))?.login).toBeDefined();
    const tenant = await openEngine(new InPod(), { kind: 'auth', system: { nodeIdentity: () => 'never' } });
    await tenant.update('config', { kubernetes_host: url });
    expect(tenant.warnings.join()).toContain('token_reviewer_jwt is not set');
    await tenant.update('role/web', WEB);
    server.asked.splice(0);
    await login(tenant, jwt);
    expect(server.asked.join()).not.toContain(REVIEWER);
    rmSync(folder, { recursive: true });
  });

  it('lets in only names and namespaces of the role, which may be globs', async () => {
    const engine = await withRole();
    const refusals = [
      [await server.token('apps', 'job'), 'service account name not authorized'],
      [await server.token('other', 'web'), 'namespace not authorized'],
    ] as const;
    for (const [jwt, text] of refusals)
      await expect(login(engine, jwt)).rejects.toMatchObject({ status: 403, clientTexts: [text] });
    expect(server.asked).toEqual([]);
    await engine.update('role/web', { bound_service_account_names: 'j*,w*', bound_service_account_namespaces: '*' });
    for (const [jwt] of refusals) expect((await login(engine, jwt))?.login).toBeDefined();
  });

  it('tells that tokens will not live as long as their role says', async () => {
    const engine = await withRole({ audience: 'vault' });
    const response = await engine.update('role/web', { token_max_ttl: '99999h' });
    expect(response?.warnings).toEqual([expect.stringContaining('token_max_ttl is greater')]);
  });

  it('warns of a role without an audience', async () => {
    const engine = await withRole();
    const response = await engine.update('role/web', {});
    expect(response?.warnings).toEqual([expect.stringContaining('role "web" has no audience')]);
  });

  it('lets in namespaces by their labels', async () => {
    const selector = { bound_service_account_namespace_selector: 'matchLabels: {team: web}' };
    const engine = await withRole({ ...selector, bound_service_account_namespaces: 'listed' });
    server.namespaceLabels.set('apps', { team: 'web', tier: 'front' }).set('other', { team: 'db' });
    expect((await login(engine, await server.token('apps', 'web')))?.login).toBeDefined();
    expect((await login(engine, await server.token('listed', 'web')))?.login).toBeDefined();
    const refusal = { status: 403, clientTexts: ['namespace not authorized'] };
    for (const namespace of ['other', 'missing'])
      await expect(login(engine, await server.token(namespace, 'web'))).rejects.toMatchObject(refusal);
    server.mayRead = false;
    await expect(login(engine, await server.token('apps', 'web'))).rejects.toMatchObject(refusal);
  });

  it("reads the labels with the client's token if there is no reviewer, also at a renewal", async () => {
    const selector = { bound_service_account_namespace_selector: 'matchLabels: {team: web}' };
    const engine = await withRole({ ...selector, bound_service_account_namespaces: '' }, { token_reviewer_jwt: '' });
    server.namespaceLabels.set('apps', { team: 'web' });
    const jwt = await server.token('apps', 'web');
    await expect(login(engine, jwt)).rejects.toThrow('namespace not authorized');
    server.clientsMayRead = true;
    const answer = await login(engine, jwt);
    await expect(engine.renewLogin(answer)).resolves.toBeDefined();
    server.namespaceLabels.set('apps', { team: 'db' });
    await expect(engine.renewLogin(answer)).rejects.toThrow('namespace not authorized');
  });

  it('asks about no namespace before the token that names it was reviewed', async () => {
    const engine = await withRole({ bound_service_account_namespace_selector: '{"matchLabels":{"team":"web"}}' });
    const jwt = await server.token('../../secrets', 'web');
    server.accounts.clear();
    await expect(login(engine, jwt)).rejects.toMatchObject(DENIED);
    expect(server.asked.filter((line) => !line.startsWith('POST /apis/authentication'))).toEqual([]);
  });

  it.each(['', 'team: web', '{}', 'matchLabels: {}', 'matchExpressions: []', '{"matchLabels":{"a":1}}', '{'])(
    'takes no selector %j, which would let in others than it seems to, or nobody',
    async (selector) => {
      const engine = await withRole();
      const role = { ...WEB, bound_service_account_namespaces: '', bound_service_account_namespace_selector: selector };
      await expect(engine.update('role/other', role)).rejects.toThrow('bound_service_account_namespace_selector');
    },
  );

  it('checks audience, issuer and times, and asks the API server about the audience', async () => {
    const engine = await withRole(
      { audience: 'vault' },
      { issuer: 'https://kubernetes.default.svc', disable_iss_validation: false },
    );
    const seconds = engine.clock.nowMs() / 1000;
    const refusals = [
      [{ aud: 'another' }, '(aud)'],
      [{ aud: 'vault', iss: 'https://other' }, '(iss)'],
      [{ aud: 'vault', exp: seconds - 100 }, '(exp)'],
      [{ aud: 'vault', nbf: seconds + 100 }, '(nbf)'],
      [{ aud: 'vault', exp: { valueOf: 1, toString: 1 } }, 'permission denied'],
      [{ aud: 'vault', nbf: { valueOf: 1, toString: 1 } }, 'permission denied'],
    ] as const;
    for (const [claims, text] of refusals)
      await expect(login(engine, await server.token('apps', 'web', claims))).rejects.toThrow(text);
    expect(server.asked).toEqual([]);
    const jwt = await server.token('apps', 'web', { aud: ['vault'], exp: seconds + 100 });
    expect((await login(engine, jwt))?.login).toBeDefined();
    server.instead = (response) => {
      const user = { username: 'system:serviceaccount:apps:web', uid: 'uid-of-apps-web' };
      response.end(JSON.stringify({ status: { authenticated: true, user } }));
    };
    await expect(login(engine, jwt)).rejects.toMatchObject(DENIED);
  });

  it('takes tokens of the given keys only, before anybody is asked', async () => {
    const { publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    const foreign = publicKey.export({ type: 'spki', format: 'pem' }).toString();
    const engine = await withRole({}, { pem_keys: [foreign] });
    const jwt = await server.token('apps', 'web');
    await expect(login(engine, jwt)).rejects.toMatchObject(DENIED);
    expect(server.asked).toEqual([]);
    const host = { kubernetes_host: url, token_reviewer_jwt: REVIEWER, disable_local_ca_jwt: true };
    await engine.update('config', { ...host, pem_keys: [foreign, server.publicKey] });
    expect((await login(engine, jwt))?.login).toBeDefined();
  });

  it.each(['words', 'a.b.c', 'eyJhbGciOiJub25lIn0.e30.'])('refuses %j', async (jwt) => {
    await expect(login(await withRole(), jwt)).rejects.toMatchObject(DENIED);
  });

  it('refuses a token that the API server knows as that of somebody else', async () => {
    const engine = await withRole();
    const jwt = await server.token('apps', 'web');
    server.instead = (response) => {
      const user = { username: 'system:serviceaccount:apps:web', uid: 'another' };
      const audiences = ['https://kubernetes.default.svc'];
      response.end(JSON.stringify({ status: { authenticated: true, audiences, user } }));
    };
    await expect(login(engine, jwt)).rejects.toMatchObject(DENIED);
  });

  it.each<[string, ApiServer['instead']]>([
    ['answers with an error', (response) => response.writeHead(500).end('{"kind":"Status"}')],
    ['answers nonsense', (response) => response.end('<html>')],
    ['answers something else', (response) => response.end('{"status":"Success"}')],
    ['hangs up', (response) => response.destroy()],
  ])('says that the API server cannot be asked where it %s, and not where it is', async (_, instead) => {
    const engine = await withRole();
    const jwt = await server.token('apps', 'web');
    server.instead = instead;
    const refused = await login(engine, jwt).catch((error: unknown) => error);
    expect(refused).toMatchObject({ status: 403 });
    expect(String(refused)).toContain('failed to verify the service account with the Kubernetes API server');
    expect(String(refused)).not.toContain('127.0.0.1');
  });

  it('names the alias by the account where the role says so, and adds what annotations say', async () => {
    const engine = await withRole(
      { alias_name_source: 'serviceaccount_name' },
      { use_annotations_as_alias_metadata: true },
    );
    const prefix = 'vault.hashicorp.com/alias-metadata-';
    const jwt = await server.token('apps', 'web', {}, { [`${prefix}team`]: 'web', other: 'x' });
    const { alias, metadata } = (await login(engine, jwt))?.login ?? {};
    expect(alias).toMatchObject({ name: 'apps/web', metadata: { team: 'web', service_account_name: 'web' } });
    expect({ ...alias?.metadata, ...metadata }).not.toHaveProperty('other');
    const forged = await server.token('apps', 'web', {}, { [`${prefix}service_account_name`]: 'admin' });
    await expect(login(engine, forged)).rejects.toThrow('only internal use');
    server.mayRead = false;
    await expect(login(engine, jwt)).rejects.toThrow('`get` on serviceaccounts');
  });

  it('renews a login while the role lets the account in and the cluster knows its token', async () => {
    const engine = await withRole();
    const jwt = await server.token('apps', 'web');
    const answer = await login(engine, jwt);
    expect(JSON.stringify(answer?.login?.internal)).not.toContain(jwt);
    await engine.update('role/web', { token_ttl: '1h' });
    expect((await engine.renewLogin(answer))?.parameters.ttlSeconds).toBe(3600);
    await engine.update('role/web', { bound_service_account_names: 'job' });
    await expect(engine.renewLogin(answer)).rejects.toThrow('name not authorized');
    await engine.update('role/web', WEB);
    server.instead = (response) => response.destroy();
    await expect(engine.renewLogin(answer)).rejects.toMatchObject({ code: 'outside-failed' });
    server.instead = undefined;
    server.accounts.clear();
    await expect(engine.renewLogin(answer)).rejects.toMatchObject(DENIED);
    await engine.delete('role/web');
    await expect(engine.renewLogin(answer)).rejects.toThrow('does not exist');
  });

  it('shows the token of a login to no API server that was configured later', async () => {
    const engine = await withRole();
    const answer = await login(engine, await server.token('apps', 'web'));
    const { length } = server.asked;
    await engine.update('config', { kubernetes_host: url.replace('127.0.0.1', 'localhost') });
    await expect(engine.renewLogin(answer)).rejects.toThrow('server has changed since the login: log in again');
    expect(server.asked).toHaveLength(length);
  });

  it('looks for the account itself once the token of a login has ended', async () => {
    const engine = await withRole();
    const jwt = await server.token('apps', 'web', { exp: engine.clock.nowMs() / 1000 + 600 });
    const answer = await login(engine, jwt);
    await engine.clock.advance(700_000);
    expect(await engine.renewLogin(answer)).toBeDefined();
    server.accounts.set('apps/web', { namespace: 'apps', name: 'web', uid: 'made anew' });
    await expect(engine.renewLogin(answer)).rejects.toThrow('no longer exists');
    server.accounts.clear();
    await expect(engine.renewLogin(answer)).rejects.toThrow('no longer exists');
    server.mayRead = false;
    expect(await engine.renewLogin(answer)).toBeDefined();
    expect(engine.warnings).toEqual([expect.stringContaining('renewed without checking')]);
  });

  it("ends unchecked renewals at the mount's maximum TTL, unless deny_unchecked_renewals is false", async () => {
    const engine = await withRole();
    await engine.update('role/web', { token_period: '1h', token_policies: 'web' });
    const answer = await login(engine, await server.token('apps', 'web', { exp: engine.clock.nowMs() / 1000 + 600 }));
    const { sinceMs, ...older } = answer?.login?.internal ?? {};
    const stored = { login: { ...answer?.login, internal: older } } as typeof answer;
    server.mayRead = false;
    await engine.clock.advance((engine.mount.system.maxLeaseTtlSeconds() - 60) * 1000);
    expect(await engine.renewLogin(answer)).toMatchObject({
      parameters: { periodSeconds: 60, policies: ['web'] },
      internal: { sinceMs },
    });
    await engine.clock.advance(60_000);
    await expect(engine.renewLogin(answer)).rejects.toThrow('set deny_unchecked_renewals=false');
    expect(await engine.renewLogin(stored)).toMatchObject({
      parameters: { periodSeconds: 3600 },
      internal: { sinceMs: engine.clock.nowMs() },
    });
    server.mayRead = true;
    expect((await engine.renewLogin(answer))?.parameters.periodSeconds).toBe(3600);
    server.mayRead = false;
    await engine.update('config', { kubernetes_host: url, deny_unchecked_renewals: false });
    await engine.update('config', { kubernetes_host: url });
    expect((await engine.read('config'))?.data).toMatchObject({ deny_unchecked_renewals: false });
    expect((await engine.renewLogin(answer))?.parameters.periodSeconds).toBe(3600);
  });

  it.each([
    [{}, 'no host provided'],
    [{ kubernetes_host: 'https://' }, 'neither a URL'],
    [{ kubernetes_host: 'a:1', kubernetes_ca_cert: 'words' }, 'kubernetes_ca_cert'],
    [{ kubernetes_host: 'a:1', pem_keys: ['words'] }, 'pem_keys'],
    [{ kubernetes_host: 'a:1', pem_keys: [dearCertificate()] }, 'pem_keys: the public key is too expensive'],
  ])('refuses the configuration %j', async (config, text) => {
    await expect((await withRole()).update('config', config)).rejects.toThrow(text);
  });

  it('takes no private key, which it would show, and shows no token', async () => {
    const engine = await withRole();
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const pem = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
    await expect(engine.update('config', { kubernetes_host: url, pem_keys: [pem] })).rejects.toThrow('pem_keys');
    expect(JSON.stringify(await engine.read('config'))).not.toContain(REVIEWER);
  });

  it('is limited by the addresses of the role', async () => {
    const engine = await withRole({ token_bound_cidrs: '10.0.0.0/8' });
    await expect(login(engine, await server.token('apps', 'web'))).rejects.toMatchObject(DENIED);
    expect(server.asked).toEqual([]);
  });
});
