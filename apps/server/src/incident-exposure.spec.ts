import { X509Certificate, randomUUID } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { jest } from '@jest/globals';
import { Pipeline } from '@coffer/core-pipeline';
import { NEVER_ABORTED, ROOT_NAMESPACE } from '@coffer/sdk';
import { systemClock } from '@coffer/kernel';
import { nextMillisecond, until } from '@coffer/testing';
import type { Envelope } from './access/test-server.fixture.ts';
import { ROOT_TOKEN, TestServer } from './access/test-server.fixture.ts';

// What a leaked token created, changed or took is either handled or listed.

type Rows = readonly Readonly<Record<'type' | 'namespace' | 'path' | 'id' | 'status', string>>[];
interface Report extends Readonly<Record<'still_exposed' | 'credentials' | 'tokens' | 'secrets', Rows>> {
  readonly contained: boolean;
  readonly complete: boolean;
  readonly warnings: readonly string[];
}

const ADMIN = 'path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }';
const UNWRAP = 'sys/wrapping/unwrap';
const ORPHAN = 'auth/token/create-orphan';
const folder = mkdtempSync(join(tmpdir(), 'coffer-exposure-'));
let server: TestServer;

const create = async (path: string, body = {}, token?: string): Promise<string> =>
  (await server.write(path, body, token)).auth.client_token;
const admin = (namespace = ''): Promise<string> => create(`${namespace}auth/token/create`, { policies: ['admin'] });
const run = async (action: string, body: object, token?: string): Promise<Report> =>
  (await server.write(`sys/incidents/${action}`, body, token)).data as unknown as Report;
const respond = (token: string): Promise<Report> => run('respond', { token });
const isValid = async (token: string): Promise<boolean> =>
  (await server.call({ path: 'auth/token/lookup-self', token })).status === 200;
const lines = (rows: Rows): readonly string[] => rows.map((row) => `${row.namespace}${row.path} ${row.status}`);
const statuses = (rows: Rows): readonly string[] => rows.map(({ status }) => status);
const wrap = async (path: string, token: string, body = {}): Promise<string> =>
  (await server.must({ method: 'POST', path, body, token, headers: { 'x-vault-wrap-ttl': '1h' } })).wrap_info.token;
const secretId = async (role: string, token: string): Promise<string> =>
  (await server.write(`auth/approle/role/${role}/secret-id`, {}, token)).data.secret_id ?? '';
const logIn = (role_id: string, secret_id = ''): Promise<string> =>
  create('auth/approle/login', { role_id, secret_id }, '');
const isExposed = async (path: string, namespace = ''): Promise<unknown> =>
  (await server.must({ path: `${namespace}sys/incidents/exposed/${path}` })).data.exposed;

/** A token that has read a new secret. */
async function leak(path: string, data: object = { password: 'leaked-1' }): Promise<string> {
  const token = await admin();
  await server.write(path, { data });
  await server.must({ path, token });
  await nextMillisecond();
  return token;
}

beforeAll(async () => {
  server = await TestServer.start();
  await server.write('sys/namespaces/a');
  for (const at of ['', 'a/']) {
    await server.write(`${at}sys/policies/acl/admin`, { policy: ADMIN });
    for (const type of ['kv-v2', 'pki']) await server.write(`${at}sys/mounts/${type.replace('-v2', '')}`, { type });
    await server.write(`${at}kv/data/db`, { data: { password: 'p' } });
    await server.write(`${at}pki/root/generate/internal`, { common_name: 'root', key_type: 'ec', ttl: '100h' });
    const role = { allow_any_name: true, key_type: 'ec', ttl: '1h' };
    await server.write(`${at}pki/roles/web`, role);
    await server.write(`${at}pki/roles/unstored`, { ...role, no_store: true });
    await server.write(`${at}sys/auth/approle`, { type: 'approle' });
    for (const type of ['service', 'batch'])
      await server.write(`${at}auth/approle/role/${type}`, {
        role_id: type,
        token_type: type,
        token_policies: 'admin',
      });
  }
});

afterAll(async () => {
  await server.stop();
  rmSync(folder, { recursive: true });
});

describe('a secret ID', () => {
  it.each(['service', 'batch'])(
    'is destroyed, with the %s tokens of its logins and what those issued',
    async (role) => {
      const leaked = await admin();
      const [first, innocent] = [await secretId(role, leaked), await secretId('service', ROOT_TOKEN)];
      const login = await logIn(role, first);
      const second = await logIn('service', await secretId('service', login));
      const other = await logIn('service', innocent);
      await server.must({ path: 'kv/data/db', token: second });
      const report = await respond(leaked);
      expect(statuses([...report.tokens, ...report.credentials])).toEqual(Array(5).fill('revoked'));
      expect([lines(report.still_exposed), report.contained]).toEqual([['kv/db exposed'], true]);
      expect(await Promise.all([login, second, other].map(isValid))).toEqual([false, false, true]);
      await expect(logIn(role, first)).rejects.toThrow('invalid role or secret ID');
      await logIn('service', innocent);
      const again = await respond(leaked);
      expect(statuses([...again.tokens, ...again.credentials])).toEqual(Array(5).fill('inactive'));
      expect([again.still_exposed, again.contained]).toEqual([report.still_exposed, true]);
    },
  );

  it('is followed through wrapping, and to a login that spelled it differently', async () => {
    const leaked = await admin();
    const { data } = await server.write(UNWRAP, {}, await wrap('auth/approle/role/batch/secret-id', leaked));
    const wrappedLogin = await wrap('auth/approle/login', '', { role_id: 'batch', secret_id: data.secret_id });
    const logins = [
      await create(UNWRAP, {}, wrappedLogin),
      await logIn('service', ` ${await secretId('service', leaked)}\n`),
    ];
    await wrap('auth/approle/role/service/secret-id', leaked);
    const report = await respond(leaked);
    expect([statuses(report.credentials), report.still_exposed]).toEqual([Array(3).fill('revoked'), []]);
    expect(await Promise.all(logins.map(isValid))).toEqual([false, false]);
  });
});

it('follows a login with a secret ID through its second factor', async () => {
  await server.write('auth/approle/role/mfa', { role_id: 'mfa', token_type: 'batch' });
  const { entity_id } = (
    await server.write('auth/approle/login', { role_id: 'mfa', secret_id: await secretId('mfa', ROOT_TOKEN) }, '')
  ).auth;
  const { method_id = '' } = (await server.write('identity/mfa/method/totp', { issuer: 'test' })).data;
  const { url } = (await server.write('identity/mfa/method/totp/admin-generate', { method_id, entity_id })).data;
  await server.write('identity/mfa/login-enforcement/app', {
    mfa_method_ids: [method_id],
    identity_entity_ids: [entity_id],
  });
  await server.write('sys/mounts/totp', { type: 'totp' });
  await server.write('totp/keys/app', { url });
  const leaked = await admin();
  const { auth } = await server.write(
    'auth/approle/login',
    { role_id: 'mfa', secret_id: await secretId('mfa', leaked) },
    '',
  );
  const { mfa_request_id } = (auth as unknown as { mfa_requirement: { mfa_request_id: string } }).mfa_requirement;
  const mfa_payload = { [method_id]: [(await server.must({ path: 'totp/code/app' })).data.code] };
  const token = await create('sys/mfa/validate', { mfa_request_id, mfa_payload }, '');
  const { tokens, still_exposed: exposed } = await respond(leaked);
  expect([statuses(tokens), exposed, await isValid(token)]).toEqual([['revoked', 'revoked'], [], false]);
});

describe('a certificate', () => {
  it("is revoked under the responder's rights, or needs review if it is not stored", async () => {
    const leaked = await admin();
    const body = { common_name: 'a' };
    const issued = [
      await server.write('pki/issue/web', body, leaked),
      await server.write(UNWRAP, {}, await wrap('pki/issue/web', leaked, body)),
      await server.write('pki/issue/web', body),
    ].map(({ data }) => data.serial_number ?? '');
    await server.write('pki/issue/unstored', body, leaked);
    const areRevoked = (): Promise<boolean[]> =>
      Promise.all(
        issued.map(async (id) => Boolean((await server.must({ path: `pki/cert/${id}` })).data.revocation_time)),
      );
    await server.write('sys/policies/acl/narrow', { policy: `${ADMIN}\npath "pki/*" { capabilities = ["deny"] }` });
    const denied = await run('respond', { token: leaked }, await create('auth/token/create', { policies: ['narrow'] }));
    expect(denied.still_exposed.filter(({ status }) => status === 'failed').map(({ id }) => id)).toEqual(
      issued.slice(0, 2),
    );
    expect(await areRevoked()).toEqual([false, false, false]);
    const report = await respond(leaked);
    expect([lines(report.still_exposed), report.contained]).toEqual([['pki/issue/unstored needs-review'], false]);
    expect(await areRevoked()).toEqual([true, true, false]);
  });
});

describe('containment', () => {
  /** As through a TLS listener. */
  async function certLogin(name: string, pem = ''): Promise<string> {
    const clientCertificates = [new X509Certificate(pem).raw.toString('base64')];
    const { body } = await server.application.get(Pipeline).handle({
      ...{ id: randomUUID(), namespace: ROOT_NAMESPACE, path: 'auth/cert/login', data: { name }, headers: {} },
      operation: 'update',
      token: undefined,
      connection: { remoteAddress: '127.0.0.1', remotePort: 1, clientCertificates },
      deadlineMs: systemClock.monotonicMs() + 60_000,
      ...{ signal: NEVER_ABORTED, noForwarding: false, allowStale: false },
    });
    return (JSON.parse(body as string) as Envelope).auth.client_token;
  }

  it('follows logins with a certificate, and names the auth method that may still accept it', async () => {
    await server.write('sys/auth/cert', { type: 'cert' });
    const { certificate } = (await server.must({ path: 'pki/cert/ca' })).data;
    const issue = async (token: string) =>
      (await server.write('pki/issue/web', { common_name: 'app' }, token)).data.certificate;
    const leaked = await admin();
    const [own, innocent] = [await issue(leaked), await issue(ROOT_TOKEN)];
    const logins: string[] = [];
    for (const type of ['service', 'batch']) {
      await server.write(`auth/cert/certs/${type}`, { certificate, token_type: type, token_policies: 'admin' });
      logins.push(await certLogin(type, own), await certLogin(type, innocent));
    }
    await server.must({ path: 'kv/data/db', token: logins[2] ?? '' });
    const { still_exposed: exposed } = await respond(leaked);
    const valid = await Promise.all(logins.map(isValid));
    await server.must({ method: 'DELETE', path: 'sys/auth/cert' });
    expect(valid).toEqual([false, true, false, true]);
    expect(lines(exposed)).toEqual(['pki/issue/web needs-review', 'kv/db exposed']);
    expect(JSON.stringify(exposed)).toContain('auth/cert/');
  });

  it('is not claimed for what a signed CA may have issued', async () => {
    const ca = { common_name: 'sub', key_type: 'ec', ttl: '1h' };
    const { csr } = (await server.write('a/pki/intermediate/generate/internal', ca)).data;
    const leaked = await admin();
    await server.write('pki/root/sign-intermediate', { ...ca, csr }, leaked);
    const { credentials, contained } = await respond(leaked);
    expect([statuses(credentials), contained]).toEqual([['revoked'], false]);
  });

  it('includes the batch token of a login that padded its secret ID', async () => {
    const leaked = await admin();
    const login = await logIn('batch', ` ${await secretId('batch', leaked)}\n`);
    expect([(await respond(leaked)).contained, await isValid(login)]).toEqual([true, false]);
  });

  it('spares the batch tokens that other clients got just before', async () => {
    await server.write('auth/token/roles/batch', { token_type: 'default-batch', renewable: false });
    const tokensOf = async (token: string) => [
      await logIn('batch', await secretId('batch', token)),
      await create('auth/token/create/batch', { policies: ['admin'] }, token),
    ];
    const leaked = await admin();
    const tokens = [...(await tokensOf(ROOT_TOKEN)), ...(await tokensOf(leaked))];
    expect(await respond(leaked)).toMatchObject({ contained: true, warnings: [] });
    expect(await Promise.all(tokens.map(isValid))).toEqual([true, true, false, false]);
  });

  it('is not claimed for an entity that is unknown, out of scope or older than the device', async () => {
    const entity = async (name: string) => (await server.write('identity/entity', { name, disabled: true })).data.id;
    const older = await entity('older');
    await server.write('sys/audit/late', { type: 'file', options: { file_path: join(folder, 'late.log') } });
    const newer = await entity('newer');
    const results: unknown[] = [];
    for (const [at = '', entity_id] of [
      ['', 'nobody'],
      ['a/', newer],
      ['', older],
      ['', newer],
    ])
      results.push((await server.write(`${at}sys/incidents/respond`, { entity_id, device: 'late' })).data.contained);
    await server.must({ method: 'DELETE', path: 'sys/audit/late' });
    expect(results).toEqual([false, false, false, true]);
  });

  it('is not claimed to a tenant for reads in a namespace that was deleted', async () => {
    await server.write('a/sys/namespaces/gone');
    await server.write('a/gone/sys/mounts/kv', { type: 'kv' });
    await server.write('a/gone/kv/db', { password: 'p' });
    const token = await admin('a/');
    await server.must({ path: 'a/gone/kv/db', token });
    const path = 'a/sys/namespaces/gone';
    await server.must({ method: 'DELETE', path });
    await until(async () => (await server.call({ path })).status === 404);
    expect((await server.write('a/sys/incidents/respond', { token })).data).toMatchObject({
      complete: false,
      warnings: [expect.stringContaining('deleted')],
    });
  });

  it.each([
    ['host', 'postgres://app:leaked-1@old/db', 'postgres://app:leaked-1@new/db'],
    ['split', 'postgres://app:leaked%2F1@old/db', 'leaked/1'],
    ['env', 'PORT=1\nDB_PASSWORD=leaked-1', 'PORT=2\nDB_PASSWORD=leaked-1'],
    ['json', '{"api_key": "leaked 1", "n": 1}', '{"api_key": "leaked 1", "n": 2}'],
    ['base64', 'leaked/1==', 'Server=db;Password=leaked/1==;'],
  ])('needs a new password, not a change of the text around it: %s', async (name, before, after) => {
    const token = await leak(`kv/data/${name}`, { text: before });
    await server.write(`kv/data/${name}`, { data: { text: after } });
    expect(statuses((await respond(token)).secrets)).toEqual(['exposed']);
    await server.write(`kv/data/${name}`, { data: { text: before.replace('leaked', 'changed') } });
    expect(await isExposed(`kv/${name}`)).toBe(false);
  });
});

it('contains an entity only once it is disabled, all with the documented policy', async () => {
  const page = readFileSync(new URL('../../../docs/operations/incident-response.md', import.meta.url), 'utf8');
  const [, policy] = /```hcl\n([^`]+)/.exec(page) ?? [];
  await server.write('sys/policies/acl/responder', { policy });
  const responder = await create('auth/token/create', { policies: ['responder'] });
  await server.write('auth/approle/role/own', { role_id: 'own', token_policies: 'admin' });
  const login = { role_id: 'own', secret_id: await secretId('own', ROOT_TOKEN) };
  const { client_token: token, entity_id } = (await server.write('auth/approle/login', login, '')).auth;
  await server.write('pki/issue/web', { common_name: 'a' }, token);
  const batch = [await create(ORPHAN, { type: 'batch' }, token), await logIn('batch', await secretId('batch', token))];
  const path = `identity/entity/id/${entity_id}`;
  const { still_exposed: exposed, complete, contained } = await run('respond', { entity_id }, responder);
  expect(await Promise.all([token, ...batch].map(isValid))).toEqual([false, false, false]);
  expect([lines(exposed), complete, contained]).toEqual([[`${path} needs-review`], true, false]);
  await expect(server.write(path, { policies: ['admin'] }, responder)).rejects.toThrow('403');
  await server.write(path, { disabled: true }, responder);
  expect(await run('respond', { entity_id }, responder)).toMatchObject({ contained: true, still_exposed: [] });
});

describe('review', () => {
  it('is needed for writes, exports and snapshots, and not for look-ups or rejected requests', async () => {
    await server.write('sys/mounts/transit', { type: 'transit' });
    await server.write('transit/keys/k', { exportable: true });
    const token = await admin();
    await server.write('sys/policies/acl/planted', { policy: ADMIN }, token);
    await server.must({ method: 'DELETE', path: 'kv/metadata/any', token });
    await server.write('sys/capabilities-self', { path: 'a' }, token);
    for (const path of ['pki/issue/none', 'pki/none', 'none']) await server.call({ method: 'POST', path, token });
    const harmless = [
      'auth/token/lookup-self',
      'sys/internal/ui/mounts/kv',
      'kv/metadata/db',
      'transit/keys?list=true',
    ];
    for (const path of ['transit/export/encryption-key/k', 'sys/storage/raft/snapshot', 'pki/ca/pem', ...harmless])
      expect((await server.call({ path, token })).status).toBe(200);
    const { still_exposed: exposed, complete, contained } = await respond(token);
    const paths = [
      'kv/metadata/any',
      'sys/policies/acl/planted',
      'sys/storage/raft/snapshot',
      'transit/export/encryption-key/k',
    ];
    expect([lines(exposed), complete, contained]).toEqual([paths.map((path) => `${path} needs-review`), true, false]);
  });

  it('is needed for a secret whose mount was disabled', async () => {
    await server.write('sys/mounts/old', { type: 'kv-v2' });
    const token = await leak('old/data/db');
    await server.must({ method: 'DELETE', path: 'sys/mounts/old' });
    await server.write('sys/mounts/old', { type: 'kv-v2' });
    const report = await respond(token);
    expect(lines([...report.secrets, ...report.still_exposed])).toEqual(['old/db not-found', 'old/db needs-review']);
  });
});

describe('a mark', () => {
  it.each([
    ['renamed', { db_password: 'leaked-1' }],
    ['nested', { db: [{ password: 'leaked-1' }] }],
    ['embedded', { url: 'postgres://app:leaked-1@db' }],
    ['retyped', { pin: '4711' }],
    ['left', { password: 'new', pin: 4711 }],
  ])('is set and lasts if a value is %s', async (name, data) => {
    const token = await leak(`kv/data/${name}`, { password: 'leaked-1', pin: 4711 });
    await server.write(`kv/data/${name}`, { data });
    expect(statuses((await respond(token)).secrets)).toEqual(['exposed']);
    await server.write(`kv/data/${name}`, { data: { ...data, note: 'unrelated' } });
    await server.write(`kv/destroy/${name}`, { versions: [1, 2] });
    expect(await isExposed(`kv/${name}`)).toBe(true);
    await server.write(`kv/data/${name}`, { data: { password: 'new', note: 'unrelated' } });
    expect([statuses((await respond(token)).secrets), await isExposed(`kv/${name}`)]).toEqual([['replaced'], false]);
  });

  it('returns with a rollback, and outlasts a deletion that can be undone', async () => {
    const token = await leak('kv/data/back');
    await server.write('kv/data/back', { data: { password: 'new' } });
    expect(statuses((await respond(token)).secrets)).toEqual(['replaced']);
    await server.write('kv/data/back', { data: { password: 'leaked-1' } });
    for (const action of ['delete', 'undelete']) {
      await server.write(`kv/${action}/back`, { versions: [3] });
      expect(await isExposed('kv/back')).toBe(true);
    }
  });

  it('of release 0.3 lasts while the values of its version do', async () => {
    const { data } = await server.write('kv/data/older', { data: { password: 'leaked-1' } });
    const mark = { readMs: 1, markedMs: 2, version: 1, createdMs: Date.parse(data.created_time ?? '') };
    const mount = server.node.services()?.router.mount(ROOT_NAMESPACE, 'kv/');
    await mount?.context.transact((view) => view.putJson('exposed/older', mark));
    for (const password of ['leaked-1', 'new']) {
      await server.write('kv/data/older', { data: { password, note: 'added' } });
      expect(await isExposed('kv/older')).toBe(password !== 'new');
    }
  });

  it('follows a moved mount and a moved secret', async () => {
    await server.write('sys/mounts/here', { type: 'kv-v2' });
    const token = await leak('here/data/db');
    await respond(token);
    await server.write('sys/remount', { from: 'here', to: 'a/there' });
    await until(async () => (await server.call({ path: 'a/there/data/db' })).status === 200);
    expect(lines((await run('report', { token })).secrets)).toEqual(['a/there/db exposed']);
    await server.write('a/sys/secrets/move', { from: 'there/db', to: 'kv/moved' });
    expect([await isExposed('there/db', 'a/'), await isExposed('kv/moved', 'a/')]).toEqual([false, true]);
  });

  it('is dismissed for the values that are left, and for that incident alone', async () => {
    const data = { user: 'app', password: 'leaked-only-here' };
    const [other, token] = [await leak('kv/data/known', data), await leak('kv/data/known', data)];
    await respond(token);
    await server.write('kv/data/known', { data: { ...data, password: 'new' } });
    const path = 'sys/incidents/exposed/kv/known';
    await server.must({ method: 'DELETE', path, headers: { 'x-test-label': 'dismissal' } });
    expect(server.audited('dismissal').at(-1)?.request).toMatchObject({ operation: 'delete', path });
    expect((await server.call({ method: 'DELETE', path })).text).toContain('nothing was dismissed');
    expect(await respond(token)).toMatchObject({ secrets: [{ status: 'dismissed' }], still_exposed: [] });
    expect(statuses((await run('report', { token: other })).secrets)).toEqual(['pending']);
    await server.write('kv/data/known', { data });
    expect(await isExposed('kv/known')).toBe(true);
  });
});

describe('containment', () => {
  it('revokes batch tokens, and spares those of others', async () => {
    const [leaked, batch] = [await admin(), { type: 'batch', policies: ['admin'] }];
    const tokens = [
      await create(ORPHAN, batch, leaked),
      await create('auth/token/create', batch, leaked),
      await create(UNWRAP, {}, await wrap(ORPHAN, leaked, batch)),
    ];
    const other = await create(ORPHAN, batch);
    for (const status of ['revoked', 'inactive']) {
      const report = await respond(leaked);
      expect(statuses(report.tokens.filter(({ type }) => type === 'batch'))).toEqual(Array(3).fill(status));
      expect(report).toMatchObject({ contained: true, warnings: [] });
    }
    expect(await Promise.all([...tokens, other].map(isValid))).toEqual([false, false, false, true]);
    for (const status of ['revoked', 'inactive']) expect(statuses((await respond(other)).tokens)).toEqual([status]);
    expect(await isValid(other)).toBe(false);
  });

  it("revokes the orphan batch token of a disabled entity's revoked token", async () => {
    await server.write('sys/auth/userpass', { type: 'userpass' });
    await server.write('auth/userpass/users/ann', { password: 'p', token_policies: 'admin' });
    const { client_token: token, entity_id } = (await server.write('auth/userpass/login/ann', { password: 'p' }, ''))
      .auth;
    const batch = await create(ORPHAN, { type: 'batch' }, token);
    await server.write('auth/token/revoke', { token });
    await server.write(`identity/entity/id/${entity_id}`, { disabled: true });
    expect([(await run('respond', { entity_id })).contained, await isValid(batch)]).toEqual([true, false]);
  });

  it('revokes orphans that no log shows, of a subject that has ended', async () => {
    const { client_token: token, accessor } = (await server.write('auth/token/create', { policies: ['admin'] })).auth;
    const last = await create(ORPHAN, {}, await create(ORPHAN, {}, token));
    await server.write('auth/token/revoke', { token });
    await server.write('sys/audit/late', { type: 'file', options: { file_path: join(folder, 'late.log') } });
    const report = await run('respond', { accessor, device: 'late' });
    await server.must({ method: 'DELETE', path: 'sys/audit/late' });
    expect(statuses(report.tokens)).toEqual(['inactive', 'revoked', 'revoked']);
    expect([report.contained, await isValid(last)]).toEqual([false, false]);
  });

  it('is confirmed by a second response, also for a token that made no request', async () => {
    const token = await admin();
    for (const status of ['revoked', 'inactive'])
      expect(await respond(token)).toMatchObject({ contained: true, warnings: [], tokens: [{ status }] });
  });

  it('revokes the subject although the search cannot begin', async () => {
    const token = await admin();
    const orphan = await create(ORPHAN, {}, token);
    await expect(run('respond', { token, device: 'none' })).rejects.toThrow(
      /400 .*2 tokens were revoked, but .*device/,
    );
    expect([await isValid(token), await isValid(orphan)]).toEqual([false, false]);
  });

  it("does not wait for a tenant's search, and revokes before it waits in that tenant", async () => {
    await server.write('sys/namespaces/b');
    const [first, second, own] = [await admin('a/'), await admin('a/'), await admin()];
    const tokens = server.node.services()?.tokens;
    if (!tokens) throw new Error('the node is sealed');
    const [entered, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const all = tokens.revocable.all.bind(tokens.revocable);
    jest.spyOn(tokens.revocable, 'all').mockImplementationOnce(async function* (namespace) {
      entered.resolve();
      await released.promise;
      yield* all(namespace);
    });
    const held = [server.write('a/sys/incidents/respond', { token: first })];
    await entered.promise;
    expect([(await respond(own)).contained, await isValid(first)]).toEqual([true, false]);
    await server.write('b/sys/incidents/report', { accessor: 'any' });
    held.push(server.write('a/sys/incidents/respond', { token: second }));
    await until(async () => !(await isValid(second)));
    released.resolve();
    await Promise.all(held);
  });

  it('works from the parent of a locked namespace', async () => {
    const token = await admin('a/');
    await server.must({ path: 'a/kv/data/db', token });
    await server.write('a/pki/issue/web', { common_name: 'a' }, token);
    await server.write('a/auth/approle/role/service/secret-id', {}, token);
    const batch = await create(`a/${ORPHAN}`, { type: 'batch' }, token);
    const { data } = await server.write('sys/namespaces/api-lock/lock/a');
    const report = await respond(token);
    await server.write('sys/namespaces/api-lock/unlock/a', data);
    expect(statuses([...report.tokens, ...report.credentials])).toEqual(Array(4).fill('revoked'));
    expect([lines(report.still_exposed), await isValid(token), await isValid(batch)]).toEqual([
      ['a/kv/db exposed'],
      false,
      false,
    ]);
  });
});
