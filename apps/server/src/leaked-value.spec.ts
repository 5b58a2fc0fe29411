import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { jest } from '@jest/globals';
import { assert, systemClock } from '@coffer/kernel';
import { ROOT_NAMESPACE, RequestError } from '@coffer/sdk';
import { nextMillisecond } from '@coffer/testing';
import { ROOT_TOKEN, TestServer } from './access/test-server.fixture.ts';

// From a leaked value, or a token that read it, to all of its copies.

interface Row {
  readonly type: string;
  readonly namespace: string;
  readonly path: string;
  readonly status: string;
  readonly remedy?: string;
}
interface Report extends Readonly<Record<'copies' | 'still_exposed' | 'leases' | 'secrets', readonly Row[]>> {
  readonly contained: boolean;
  readonly complete: boolean;
  readonly hidden: number;
  readonly warnings: readonly string[];
}

const nomadTokens = new Map<string, string>();
const nomad = createServer(({ method, url = '' }, response) => {
  const id = method === 'PUT' ? randomBytes(8).toString('hex') : (url.split('/').at(-1) ?? '');
  if (method === 'PUT')
    response.end(JSON.stringify({ AccessorID: id, SecretID: nomadTokens.set(id, newValue()).get(id) }));
  else response.writeHead(nomadTokens.delete(id) ? 200 : 400, { 'x-nomad-index': '1' }).end();
});
await once(nomad.listen(0, '127.0.0.1'), 'listening');
const server = await TestServer.start();
afterAll(async () => {
  await server.stop();
  nomad.close();
});

const RESPONDER = { 'sys/incidents/*': 'update sudo', 'kv/metadata/*': 'list' };

const mockUrl = (): string => `http://127.0.0.1:${String((nomad.address() as AddressInfo).port)}`;
/** Its start makes it a generated key, whatever the random part is. */
const newValue = (): string => `k9x7q2/${randomBytes(12).toString('hex')}+X=`;
const base64 = (text: string): string => Buffer.from(text).toString('base64');
/** Only a caller who may read finds a value within other generated text. */
const buried = (value: string): string => `x7Kq91LmZp${value}0aB3q8Lw`;
const put = (path: string, data: object) => server.write(path.replace('kv/', 'kv/data/'), { data });
const run = async (action: string, body: object, token?: string, namespace = ''): Promise<Report> =>
  (await server.write(`${namespace}sys/incidents/${action}`, body, token)).data as unknown as Report;
const lines = (rows: readonly Row[]): readonly string[] =>
  rows.map((row) => `${row.namespace}${row.path} ${row.status}`);
const isExposed = async (path: string): Promise<unknown> =>
  (await server.must({ path: `sys/incidents/exposed/${path}` })).data.exposed;

async function tokenWith(rules: Readonly<Record<string, string>>, name = 'app'): Promise<string> {
  const policy = Object.entries(rules).map(
    ([path, all]) => `path "${path}" { capabilities = ${JSON.stringify(all.split(' '))} }`,
  );
  const policyName = randomBytes(4).toString('hex');
  await server.write(`sys/policies/acl/${policyName}`, { policy: policy.join('\n') });
  return (await server.write('auth/token/create', { policies: [policyName], display_name: name })).auth.client_token;
}

/** A token that has read a secret. */
async function reader(path: string, name?: string): Promise<string> {
  const token = await tokenWith({ '*': 'read' }, name);
  await server.must({ path: path.replace('kv/', 'kv/data/'), token });
  await nextMillisecond();
  return token;
}

beforeAll(async () => {
  await server.write('sys/namespaces/team');
  for (const at of ['', 'team/']) await server.write(`${at}sys/mounts/kv`, { type: 'kv-v2' });
  await server.write('sys/mounts/v1', { type: 'kv' });
  await server.write('sys/auth/userpass', { type: 'userpass' });
  await server.write('team/sys/mounts/nomad', { type: 'nomad' });
  await server.write('team/nomad/config/access', { address: mockUrl(), token: 'own' });
  await server.write('team/nomad/role/app', { policies: 'app' });
});

describe('a leaked value', () => {
  it('is found in each form and place, and contained once no current copy holds it', async () => {
    const value = newValue();
    const planted = {
      'kv/all/base64': { auth: base64(`user:${value}`) },
      'kv/all/nested': { config: { mail: [{ key: value }] } },
      'kv/all/part': { header: `x${value}y` },
      'kv/all/url': { url: `postgres://shop:${encodeURIComponent(value)}@db/shop` },
      'team/kv/below': { key: value },
    };
    for (const [path, data] of Object.entries(planted)) await put(path, data);
    await put('kv/all/old', { key: value });
    await put('kv/all/old', { key: 'another' });
    await put('kv/all/similar', { key: value.replace('X', 'Y') });
    await server.write('v1/flat', { key: value });
    const current = [...Object.keys(planted), 'v1/flat'];
    const expected = (status: string) => [...current.map((path) => `${path} ${status}`), 'kv/all/old replaced'].sort();

    expect(lines((await run('report', { value })).copies)).toEqual(expected('pending'));
    expect(await isExposed('kv/all/url')).toBe(false);
    expect(lines((await run('report', { value }, ROOT_TOKEN, 'team/')).copies)).toEqual(['team/kv/below pending']);
    for (let round = 0; round < 2; round++) {
      const report = await run('respond', { value: ` ${value}\r\n` });
      expect([lines(report.copies), report.complete, report.contained]).toEqual([expected('exposed'), true, false]);
      expect(JSON.stringify(report)).not.toContain(value.slice(3, 20));
    }
    for (const path of Object.keys(planted)) await put(path, { key: 'new' });
    expect(lines((await run('report', { value })).still_exposed)).toEqual(['v1/flat exposed']);
    await server.write('v1/flat', { key: 'new' });
    const last = await run('report', { value });
    expect([lines(last.copies), last.contained]).toEqual([expected('replaced'), true]);
  });

  it('keeps its mark while the text around it or its encoding changes, and gets it back with a rollback', async () => {
    const value = newValue();
    await put('kv/mark', { header: `Bearer${value}` });
    await put('kv/mark-old', { key: value });
    await put('kv/mark-old', { key: 'new' });
    await run('respond', { value });
    const states = [];
    for (const text of [`Token${value}!`, base64(`a:${value}`), value.replace('X', 'Y'), `Bearer${value}`]) {
      await put('kv/mark', { header: text });
      states.push(await isExposed('kv/mark'));
    }
    expect(states).toEqual([true, true, false, true]);
    expect(await isExposed('kv/mark-old')).toBe(false);
    await put('kv/mark-old', { key: value });
    expect(await isExposed('kv/mark-old')).toBe(true);
  });

  it('is not contained by a dismissal, or by a deletion that can be undone', async () => {
    const value = newValue();
    await put('kv/kept', { key: value });
    await run('respond', { value });
    await server.must({ method: 'DELETE', path: 'sys/incidents/exposed/kv/kept' });
    await server.must({ method: 'DELETE', path: 'kv/data/kept' });
    expect(await run('respond', { value })).toMatchObject({ contained: false, copies: [{ status: 'exposed' }] });
    await server.must({ method: 'DELETE', path: 'kv/metadata/kept' });
    expect(await run('respond', { value })).toMatchObject({ contained: true, copies: [{ status: 'replaced' }] });
  });

  it.each([
    ['a URL', (value: string) => `https://shop:${encodeURIComponent(value)}@example.com/`],
    ['a line of a file', (value: string) => `export MAIL_KEY="${value}"`],
    ['base64', base64],
    ['a variable of any name', (value: string) => `PORT=3000\nMAILER=${value}`],
    ['a quoted text', (value: string) => `"${value}",`],
    ['JSON', (value: string) => JSON.stringify({ mailer: value, region: 'eu-central-1' })],
  ])('may be pasted as %s', async (name, paste) => {
    const value = newValue();
    await put(`kv/pasted ${name}`.replaceAll(' ', '-'), { key: value });
    expect((await run('report', { value: paste(value) })).copies).toHaveLength(1);
  });

  it.each([
    ['a key file', (pem: string) => JSON.stringify({ type: 'service_account', private_key: pem })],
    ['a string of a program', (pem: string) => `const pem = ${JSON.stringify(pem)};`],
    ['an indented block', (pem: string) => `tls: |\n${pem.replaceAll(/^/gm, '  ')}`],
  ])('may be a private key in %s', async (name, paste) => {
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const pem = String(privateKey.export({ type: 'pkcs8', format: 'pem' }));
    await put(`kv/pem ${name}`.replaceAll(' ', '-'), { pem });
    expect((await run('report', { value: paste(pem) })).copies).toHaveLength(1);
  });

  it('includes the short password of a stored URL, but confirms no guess of one', async () => {
    const value = 'postgres://app:winter77@db1/shop';
    await server.write('v1/weak', { url: value });
    await put('kv/weak-copy', { password: 'winter77' });
    const guess = { value: value.replace('db1', 'guess') };
    expect(await run('report', guess, await tokenWith(RESPONDER))).toMatchObject({ copies: [], hidden: 0 });
    await run('respond', { value });
    await server.write('v1/weak', { url: value.replace('db1', 'db2') });
    expect(lines((await run('respond', { value })).still_exposed)).toEqual(['kv/weak-copy exposed', 'v1/weak exposed']);
    await server.write('v1/weak', { url: value.replace('winter77', 'spring78') });
    await put('kv/weak-copy', { password: 'spring78' });
    expect(await run('respond', { value })).toMatchObject({ contained: true });
  });

  it('is not contained while the configuration of a mount holds it', async () => {
    const value = newValue();
    const connect = (password: string) =>
      server.write('db/config/shop', {
        plugin_name: 'postgresql-database-plugin',
        connection_url: `postgres://shop:${encodeURIComponent(password)}@127.0.0.1:1/shop`,
        verify_connection: false,
      });
    await server.write('sys/mounts/db', { type: 'database' });
    await connect(value);
    await put('kv/connection', { password: value });
    const token = await reader('kv/connection');
    await put('kv/connection', { password: 'replaced' });
    for (const subject of [{ value }, { token }])
      expect(lines((await run('respond', subject)).still_exposed)).toEqual(['db/config/shop needs-review']);
    const narrow = await run('report', { value }, await tokenWith({ 'sys/incidents/*': 'update sudo' }));
    expect([narrow.copies, narrow.contained]).toEqual([[], false]);
    await connect(newValue());
    expect(await run('respond', { value })).toMatchObject({ contained: true });
  });

  it('does not tell a secret letter by letter to a caller that may not read it', async () => {
    const password = randomBytes(12).toString('hex');
    await put('kv/spelled', { url: `postgres://spell:${password}@db.example.com/shop` });
    await server.write('v1/spelled', { host: 'known.example.com' });
    await server.write('v1/spelled', { url: `postgres://other:${password}@db` });
    const token = await tokenWith({ 'sys/incidents/*': 'update sudo', 'kv/metadata/*': 'list', 'v1/*': 'list' });
    const exposedBy = async (value: string, caller = token) =>
      (await run('report', { value }, caller)).copies.filter(({ status }) => status === 'pending');
    const guesses = [`postgres://spell:${password.slice(0, 1)}`, `${password.slice(-1)}@db.example.com`];
    for (const guess of guesses) {
      expect(await exposedBy(guess)).toEqual([]);
      expect(await exposedBy(guess, ROOT_TOKEN)).toHaveLength(1);
    }
    expect(await exposedBy(`key=known.example.com key=postgres://other:${password.slice(0, 1)}`)).toEqual([]);
    expect(await exposedBy(password)).toHaveLength(2);
  });

  it('tells nothing through a mark to a caller that may only patch the secret', async () => {
    const password = randomBytes(12).toString('hex');
    await put('kv/patched', { url: `postgres://patched:${password}@db` });
    const token = await tokenWith({ ...RESPONDER, 'sys/incidents/*': 'read update sudo', 'kv/data/patched': 'patch' });
    const headers = { 'content-type': 'application/merge-patch+json' };
    const patch = (guess: string | null) =>
      server.must({ method: 'PATCH', path: 'kv/data/patched', body: { data: { guess } }, headers, token });
    const value = `postgres://patched:${password.slice(0, 1)}`;
    await patch(value);
    expect(lines((await run('respond', { value }, token)).copies)).toEqual(['kv/patched exposed']);
    await patch(null);
    expect(lines((await run('respond', { value }, token)).copies)).toEqual(['kv/patched unknown']);
    expect((await server.must({ path: 'sys/incidents/exposed/kv/patched', token })).data.exposed).toBeNull();
    expect(lines((await run('respond', { value })).copies)).toEqual(['kv/patched exposed']);
    expect(lines((await run('report', { value }, token)).copies)).toEqual(['kv/patched unknown']);
    await put('kv/patched', { url: 'none' });
  });

  it('tells nothing of a deleted version to a caller that may not undelete it', async () => {
    await put('kv/deleted', { url: 'postgres://deleted:x7Kq91LmZp0aB3@db' });
    await server.must({ method: 'DELETE', path: 'kv/data/deleted' });
    const token = await tokenWith({ ...RESPONDER, 'kv/data/*': 'read' });
    expect((await run('report', { value: 'postgres://deleted:x' }, token)).copies).toEqual([]);
  });

  it('confirms no guess of a short password that the caller wrote itself', async () => {
    await put('kv/guessed', { password: 'autumn31' });
    const value = 'postgres://own:autumn31@own/own';
    await put('kv/own', { url: value });
    const token = await tokenWith({ ...RESPONDER, 'kv/data/own': 'read update' });
    for (const subject of [{ value }, { token: await reader('kv/own') }]) {
      expect(JSON.stringify(await run('report', subject, token))).not.toContain('kv/guessed');
      const responder = await tokenWith(RESPONDER);
      expect(lines((await run('report', subject, responder)).copies)).toContain('kv/guessed pending');
    }
  });

  it('may be short where the caller may read, and elsewhere is not compared', async () => {
    const value = 'eleven-char';
    await put('team/kv/eleven', { login: value });
    await put('team/kv/eleven-word', { command: `mysql -u shop -p ${value}` });
    const copies = ['team/kv/eleven', 'team/kv/eleven-word'];
    expect(lines((await run('respond', { value })).copies)).toEqual(copies.map((path) => `${path} exposed`));
    const rules = { ...RESPONDER, 'team/kv/metadata/*': 'list', 'team/kv/data/eleven': 'read' };
    const narrow = await run('report', { value }, await tokenWith(rules));
    expect([lines(narrow.copies), narrow.hidden, narrow.complete]).toEqual([['team/kv/eleven exposed'], 0, false]);
    expect(String(narrow.warnings)).toContain('fewer than 12 characters');
    for (const path of copies) await put(path, { login: 'replaced' });
    expect(await run('respond', { value })).toMatchObject({ contained: true });
  });

  it('confirms none of many guesses in one request, be they pasted or in a secret that a token read', async () => {
    await put('kv/target', { password: 'right-guess-2027' });
    const guesses = Array.from({ length: 500 }, (_, index) => `password=wrong-guess-${String(index)}`);
    const value = [...guesses, 'password=right-guess-2027'].join('\n');
    await put('kv/guesses', { text: value });
    const token = await tokenWith({ ...RESPONDER, 'kv/data/guesses': 'read update' });
    for (const subject of [{ value }, { token: await reader('kv/guesses') }]) {
      const report = await run('report', subject, token);
      expect([JSON.stringify(report).includes('kv/target'), report.hidden]).toEqual([false, 0]);
      expect(String(report.warnings)).toContain('more than 20 credentials');
    }
    expect(lines((await run('report', { value })).copies)).toContain('kv/target pending');
  });

  it('is not contained while a cubbyhole, a wrapped response, a policy or a role for logins holds it', async () => {
    // A token role stores names in lower case.
    const value = newValue().toLowerCase();
    await put('kv/served', { key: value });
    const wrapping = await server.must({ path: 'kv/data/served', headers: { 'x-vault-wrap-ttl': '1h' } });
    await put('kv/served', { key: 'new' });
    await server.write('team/cubbyhole/private-name', { key: value });
    await server.write('sys/policies/acl/noted', { policy: `# ${value}\npath "a" { capabilities = ["read"] }` });
    await server.write('sys/auth/jwt', { type: 'jwt' });
    await server.write('auth/jwt/role/ci', { role_type: 'jwt', user_claim: 'sub', bound_claims: { key: value } });
    await server.write('auth/token/roles/ci', { allowed_entity_aliases: value });
    await nextMillisecond();
    const subject = { value, start_time: new Date().toISOString() };
    const objects = ['auth/jwt/role/ci', 'auth/token/roles/ci', 'sys/policies/acl/noted'];
    const { still_exposed: exposed } = await run('respond', subject);
    const paths = [...objects, 'kv/data/served', 'team/cubbyhole/'].sort();
    expect(lines(exposed)).toEqual(paths.map((path) => `${path} needs-review`));

    for (const path of [...objects, 'team/cubbyhole/private-name']) await server.must({ method: 'DELETE', path });
    await server.write('sys/wrapping/unwrap', { token: wrapping.wrap_info.token });
    expect(await run('respond', subject)).toMatchObject({ contained: true });
  });

  it('is not contained while a role, a pending write or another object holds it', async () => {
    const value = newValue();
    await put('kv/held', { password: value });
    const token = await reader('kv/held');
    await put('kv/held', { password: 'replaced' });
    await server.write('sys/mounts/sql', { type: 'database', description: `The password is ${value}` });
    const statement = `CREATE USER MAPPING FOR "{{name}}" SERVER s OPTIONS (password '${value}')`;
    await server.write('sql/roles/app', { db_name: 'shop', creation_statements: statement });
    await server.write('identity/entity/name/noted', { metadata: { db_password: value } });
    const approval = 'control_group { factor "ops" { identity { group_names = ["ops"] } } }';
    const policy = `path "kv/data/asked" { capabilities = ["create"] \n ${approval} }`;
    await server.write('sys/policies/acl/asking', { policy });
    await server.write('auth/userpass/users/asker', { password: 'p', policies: 'asking' });
    const asker = (await server.write('auth/userpass/login/asker', { password: 'p' })).auth.client_token;
    const body = { data: { value } };
    const held = await server.call({ method: 'POST', path: 'kv/data/asked', body, token: asker });

    const holders = ['identity/entity/name/noted', 'kv/data/asked', 'sql/roles/app', 'sys/mounts/sql/tune'];
    for (const subject of [{ value }, { token }]) {
      const { contained, copies } = await run('respond', subject);
      const paths = copies.filter(({ status }) => status === 'manual').map(({ path }) => path);
      expect([contained, paths]).toEqual([false, holders]);
    }
    const { accessor } = (JSON.parse(held.text) as { wrap_info: { accessor: string } }).wrap_info;
    await server.write('auth/token/revoke-accessor', { accessor });
    for (const path of ['identity/entity/name/noted', 'sys/mounts/sql']) await server.must({ method: 'DELETE', path });
    expect(await run('respond', { token })).toMatchObject({ contained: true });
  });

  it("is found as a short password in a role's statements, and as the key of an engine", async () => {
    await server.write('sys/mounts/statements', { type: 'database' });
    await server.write('statements/roles/app', { db_name: 'shop', creation_statements: "PASSWORD 'summer44'" });
    await server.write('sys/mounts/totp', { type: 'totp' });
    const seed = 'JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXQ';
    await server.write('totp/keys/bank', { key: seed });
    await put('kv/both', { password: 'summer44', seed });
    const { copies } = await run('report', { token: await reader('kv/both') }, ROOT_TOKEN);
    expect(lines(copies)).toEqual(['statements/roles/app manual', 'totp/keys/bank manual']);
  });

  it('is found in each form without read access, with a warning that does not depend on a match', async () => {
    const value = newValue();
    const forms = {
      base64: base64(`user:${value}`),
      nested: { mail: [{ key: value }] },
      part: `production_payments_${value}_suffix`,
      url: `postgres://shop:${encodeURIComponent(value)}@db/shop`,
    };
    for (const [name, text] of Object.entries(forms)) await put(`kv/blind/${name}`, { text });
    const token = await tokenWith(RESPONDER);
    const report = await run('respond', { value }, token);
    expect(lines(report.copies)).toEqual(Object.keys(forms).map((name) => `kv/blind/${name} exposed`));
    expect(lines((await run('report', { value })).copies)).toEqual(lines(report.copies));
    const warning = expect.stringContaining('repeat with a token that may read');
    expect(report.warnings).toEqual([warning]);
    expect((await run('report', { value: newValue() }, token)).warnings).toEqual([warning]);
    for (const name of Object.keys(forms)) await put(`kv/blind/${name}`, { text: 'new' });
    await put('kv/blind/buried', { text: buried(value) });
    expect(lines((await run('report', { value })).still_exposed)).toEqual(['kv/blind/buried pending']);
  });

  it('is not contained while custom metadata or a system setting holds it', async () => {
    const value = newValue();
    const url = `https://a:${encodeURIComponent(value)}@example.com/`;
    await put('kv/noted', { key: value });
    await put('kv/noted', { key: 'new' });
    await server.write('kv/metadata/noted', { custom_metadata: { note: `was ${url}` } });
    await server.write('sys/events/config', { allowed_internal_addresses: '127.0.0.1/32' });
    const hook = { url: `${mockUrl()}/?key=${encodeURIComponent(value)}`, event_types: 'pki/*' };
    await server.write('team/sys/events/webhooks/hook', hook);
    const duo = { integration_key: 'id', secret_key: url, api_hostname: 'duo.invalid' };
    const method = (await server.write('identity/mfa/method/duo', duo)).data.method_id as string;
    const paths = [`identity/mfa/method/duo/${method}`, 'kv/metadata/noted', 'team/sys/events/webhooks/hook'];
    expect(lines((await run('respond', { value })).still_exposed)).toEqual(paths.map((path) => `${path} needs-review`));
    expect(lines((await run('report', { value }, ROOT_TOKEN, 'team/')).copies)).toEqual([`${paths[2]} manual`]);
    const narrow = await run('report', { value }, await tokenWith({ 'sys/incidents/*': 'update sudo' }));
    expect([narrow.copies, narrow.contained]).toEqual([[], false]);
    for (const path of paths) await server.must({ method: 'DELETE', path });
    expect(await run('respond', { value })).toMatchObject({ contained: true });
  });

  it.each([
    ['sys/secrets/rotations/kv/rotated', 'secret', { keys: 'key', period: '24h' }],
    ['team/sys/sync/destinations/aws-sm/copy', 'secret_access_key', { access_key_id: 'id', region: 'eu-west-1' }],
    [
      'team/sys/managed-keys/awskms/ca',
      'secret_key',
      { kms_key: 'ca', key_type: 'RSA', access_key: 'id', region: 'eu-west-1' },
    ],
  ])('is found in %s, also when the audit log no longer has it', async (path, field, settings) => {
    const value = `whsec_${randomBytes(24).toString('base64')}`;
    const isRotation = field === 'secret';
    const endpoint = isRotation
      ? { url: mockUrl(), allowed_internal_addresses: '127.0.0.1/32' }
      : { endpoint: mockUrl() };
    await put('kv/rotated', { key: 'rotated' });
    await server.write(path, { ...settings, ...endpoint, [field]: value });
    await nextMillisecond();
    const report = await run('report', { value, start_time: new Date().toISOString() });
    expect(lines(report.still_exposed)).toEqual([`${path} needs-review`]);
  });

  it('is found as the secret of an OIDC client', async () => {
    await server.write('team/identity/oidc/client/shop', {});
    const value = (await server.must({ path: 'team/identity/oidc/client/shop' })).data.client_secret;
    expect(lines((await run('report', { value })).copies)).toEqual(['team/identity/oidc/client/shop manual']);
  });

  it.each([
    ['MFA', 'mfa_methods = ["totp"]'],
    ['an approval', 'control_group { factor "ops" { identity { group_names = ["ops"] \n approvals = 1 } } }'],
  ])('is not contained while the revocation of its lease needs %s', async (_, demand) => {
    const value = (await server.must({ path: 'team/nomad/creds/app' })).data.secret_id;
    const policy = `path "sys/incidents/*" { capabilities = ["update", "sudo"] }
      path "team/sys/leases/revoke" { capabilities = ["update"] \n ${demand} }`;
    await server.write('sys/policies/acl/demanding', { policy });
    const token = (await server.write('auth/token/create', { policies: ['demanding'] })).auth.client_token;
    expect(await run('respond', { value }, token)).toMatchObject({ contained: false, leases: [{ status: 'failed' }] });
    expect([...nomadTokens.values()]).toContain(value);
    expect(await run('respond', { value })).toMatchObject({ contained: true });
  });

  it('names the clients that read a version with it, also in a wrapped response', async () => {
    const value = newValue();
    await put('kv/readers', { url: 'none yet' });
    await reader('kv/readers', 'early');
    await put('kv/readers', { url: `https://a:${encodeURIComponent(value)}@b`, other: 1 });
    const token = await reader('kv/readers', 'web');
    const wrapping = await server.must({ path: 'kv/data/readers', token, headers: { 'x-vault-wrap-ttl': '1m' } });
    await server.write('auth/token/revoke-accessor', { accessor: wrapping.wrap_info.accessor });
    await put('kv/readers', { url: 'replaced' });
    await reader('kv/readers', 'late');
    const readers = [{ client_name: expect.stringContaining('web'), count: 2, remote_address: '127.0.0.1' }];
    expect((await run('report', { value })).copies).toMatchObject([{ keys: ['url'], versions: [2], readers }]);
    const csv = await server.call({ method: 'POST', path: 'sys/incidents/report', body: { value, format: 'csv' } });
    expect(csv.text).toMatch(/^copy,.*kv\/readers.*\r\nreader,.*kv\/readers.*web/m);
  });

  it('revokes the lease that has it, and no other', async () => {
    const creds = async () => (await server.must({ path: 'team/nomad/creds/app' })).data.secret_id;
    const [value, other] = [await creds(), await creds()];
    expect(await run('report', { value })).toMatchObject({ contained: false, leases: [{ status: 'active' }] });
    expect(await run('respond', { value })).toMatchObject({ contained: true, leases: [{ status: 'revoked' }] });
    expect([...nomadTokens.values()]).toEqual([other]);
    const late = await run('report', { value, start_time: new Date(Date.now() + 1).toISOString() });
    expect([late.complete, String(late.warnings)]).toEqual([false, expect.stringContaining('leases from before')]);
  });

  it('needs review where it is a password of a login, a token, or unknown', async () => {
    const value = newValue();
    const unknown = await run('respond', { value });
    expect(unknown).toMatchObject({ contained: false, still_exposed: [{ type: 'value' }] });
    await server.write('auth/userpass/users/bob', { password: value });
    expect(lines((await run('respond', { value })).still_exposed)).toEqual(['auth/userpass/users/bob needs-review']);
    const token = await run('respond', { value: await tokenWith({ 'kv/*': 'read' }) });
    expect(token).toMatchObject({ contained: false, still_exposed: [{ type: 'token' }] });
  });

  it('counts what the caller may not see, marks it, and names it nowhere', async () => {
    const value = newValue();
    for (const name of ['open/a', 'open/denied', 'closed/b']) await put(`kv/${name}`, { classified: value });
    const rules = {
      'sys/incidents/*': 'update list sudo',
      'kv/metadata/open/*': 'list',
      'kv/data/open/denied': 'deny',
    };
    const token = await tokenWith(rules);
    const report = await run('respond', { value }, token);
    expect([lines(report.copies), report.hidden]).toEqual([['kv/open/a exposed'], 2]);
    const listed = await server.call({ method: 'LIST', path: 'sys/incidents/exposed', token });
    expect(listed.text).toContain('kv/open/a');
    expect(JSON.stringify(report) + listed.text).not.toMatch(/denied|closed|classified/);
    expect(await isExposed('kv/closed/b')).toBe(true);
    await put('kv/open/a', {});
    expect(await run('report', { value }, token)).toMatchObject({ contained: false, still_exposed: [{ count: 2 }] });
  });

  it('is contained only for a caller who may read, since a copy may be buried from others', async () => {
    const value = newValue();
    await put('team/kv/buried', { text: buried(value) });
    await put('team/kv/plain', { key: value });
    await put('team/kv/plain', { key: 'new' });
    const rules = { 'team/sys/incidents/*': 'update sudo', 'team/kv/metadata/*': 'list' };
    const reportOf = async (more = {}) => run('report', { value }, await tokenWith({ ...rules, ...more }), 'team/');
    expect(await reportOf()).toMatchObject({ still_exposed: [], complete: false, contained: false });
    const reads = { 'team/kv/data/*': 'read' };
    expect(lines((await reportOf(reads)).still_exposed)).toEqual(['team/kv/buried pending']);
    await put('team/kv/buried', { text: 'new' });
    expect(await reportOf(reads)).toMatchObject({ contained: true });
  });

  it('is redacted in a path and in a key', async () => {
    const value = randomBytes(12).toString('hex');
    await put(`kv/named/${value}`, { [value]: 'x' });
    const report = await run('respond', { value });
    expect(report.copies).toMatchObject([{ path: 'kv/named/[redacted]', keys: ['[redacted]'], status: 'exposed' }]);
    expect(JSON.stringify(report)).not.toContain(value);
  });

  it('is incomplete when the search runs out of time', async () => {
    const value = newValue();
    await put('kv/late', { key: value });
    await put('kv/late', { key: 'new' });
    const mounts = server.node.services()?.mounts;
    assert(mounts !== undefined, 'the node is unsealed');
    const now = systemClock.monotonicMs.bind(systemClock);
    // The search for copies reads the mounts of the child namespace last.
    jest.spyOn(mounts, 'awaken').mockImplementation(({ id }) => {
      if (id !== ROOT_NAMESPACE.id) jest.spyOn(systemClock, 'monotonicMs').mockImplementation(() => now() + 50_000);
    });
    const report = await run('report', { value }).finally(() => jest.restoreAllMocks());
    expect(report).toMatchObject({ complete: false, contained: false });
    expect(String(report.warnings)).toContain('ran out of time');
  });

  it('is incomplete while a mount cannot be read', async () => {
    const value = newValue();
    await put('kv/unread', { key: value });
    await put('kv/unread', { key: 'new' });
    const view = server.node.services()?.router.mount(ROOT_NAMESPACE, 'v1/')?.context.view;
    assert(view !== undefined, 'the mount is there');
    jest.spyOn(view, 'keys').mockRejectedValueOnce(new RequestError('unavailable', 'storage is away'));
    const report = await run('report', { value });
    expect([report.contained, report.warnings]).toEqual([false, [expect.stringContaining('v1/ was not searched')]]);
    expect(await run('report', { value })).toMatchObject({ contained: true });
  });

  it.each([
    [{ value: ' short \n' }, 'value has fewer than 6 characters'],
    [{ value: 'x'.repeat(70_000) }, 'value has more than'],
    [{ value: 'twelve-chars', token: 'eleven-char' }, 'exactly one of'],
  ])('is rejected without being repeated (%#)', async (body, error) => {
    const { status, text } = await server.call({ method: 'POST', path: 'sys/incidents/report', body });
    expect([status, text]).toEqual([400, expect.stringContaining(error)]);
    expect(text).not.toMatch(/short|eleven-char|twelve-chars|xxxx/);
  });

  it('needs sudo', async () => {
    const token = await tokenWith({ '*': 'read list update' });
    await expect(run('report', { value: newValue() }, token)).rejects.toThrow('permission denied');
  });
});

describe('a token that read a value', () => {
  it.each(['kv', 'v1'])('is not contained until the copies of what it read in %s are replaced', async (mount) => {
    const [key, host] = [newValue(), 'db.internal.example.com'];
    const write = (data: object) => (mount === 'kv' ? put('kv/prod', data) : server.write('v1/prod', data));
    await write({ key, host });
    await put(`kv/${mount}-staging`, { url: `https://x:${encodeURIComponent(key)}@y` });
    await put(`kv/${mount}-settings`, { host });
    const token = await reader(`${mount}/prod`);
    const copy = `kv/${mount}-staging`;
    expect(lines((await run('respond', { token })).still_exposed)).toEqual([
      `${mount}/prod exposed`,
      `${copy} exposed`,
    ]);

    const next = newValue();
    await write({ key: next });
    await put(`kv/${mount}-innocent`, { key: next });
    const report = await run('respond', { token });
    expect([lines(report.still_exposed), report.contained]).toEqual([[`${copy} exposed`], false]);
    await put(copy, { url: 'none' });
    expect(await run('respond', { token })).toMatchObject({ contained: true, copies: [{ status: 'replaced' }] });
  });

  it('is contained for a responder who may not read, unless that could have written the values', async () => {
    const value = newValue();
    await put('kv/origin', { key: value });
    await put('kv/origin-copy', { header: `Bearer ${value}` });
    const token = await reader('kv/origin');
    const writer = await tokenWith({ ...RESPONDER, 'kv/data/origin': 'update' });
    expect(await run('report', { token }, writer)).toMatchObject({ complete: false });
    const responder = await tokenWith({ ...RESPONDER, 'auth/token/revoke-accessor': 'update' });
    const report = await run('respond', { token }, responder);
    expect([lines(report.copies), report.contained]).toEqual([['kv/origin-copy exposed'], false]);
    await put('kv/origin-copy', { text: 'new' });
    expect(await run('respond', { token }, responder)).toMatchObject({ contained: true });
  });

  it('takes for guesses what the responder wrote with another token', async () => {
    await put('kv/spelled', { url: 'postgres://shop:Zq81xw0Lm4Tb@db' });
    await put('kv/seasonal', { password: 'winter27' });
    const policy = 'path "sys/incidents/*" { capabilities = ["update", "sudo"] }';
    await server.write('sys/policies/acl/responding', { policy });
    await server.write('sys/policies/acl/planting', { policy: 'path "kv/data/*" { capabilities = ["create"] }' });
    const logIn = async (policies: string): Promise<string> => {
      await server.write('auth/userpass/users/two-hats', { password: 'p', policies });
      return (await server.write('auth/userpass/login/two-hats', { password: 'p' })).auth.client_token;
    };
    const [writer, responder] = [await logIn('planting'), await logIn('responding')];
    const list = 'password=winter26 password=winter27';
    await server.write('kv/data/planted', { data: { password: 'shop:Zq81xw0L', list } }, writer);
    // Another client's write carries the guesses along.
    await put('kv/planted', { password: 'shop:Zq81xw0L', list, more: 'text' });
    const byToken = await run('report', { token: await reader('kv/planted') }, responder);
    const byValue = await run('report', { value: list }, responder);
    // The search for the value finds the planted secret itself.
    expect([byToken.hidden, byValue.hidden]).toEqual([0, 1]);
  });

  it('finds the copies of credentials within what it read, and none of a generated host name', async () => {
    const [encoded, member, user] = [newValue(), newValue(), randomBytes(12).toString('hex')];
    const host = 'shop.c9akciq32xq.eu-west-1.rds.amazonaws.com';
    const json = JSON.stringify({ mailer: member });
    await put('kv/inner/read', { file: base64(encoded), json, remote: `https://${user}@example.com/a.git`, host });
    for (const [name, text] of Object.entries({ encoded, member, user, host })) await put(`kv/inner/${name}`, { text });
    const { copies } = await run('report', { token: await reader('kv/inner/read') });
    expect(lines(copies)).toEqual(['encoded', 'member', 'user'].map((name) => `kv/inner/${name} pending`));
  });

  it('finds a short password only as a whole, and leaves a dismissed copy dismissed', async () => {
    await put('kv/short', { password: 'hunter22' });
    await put('kv/short-copy', { url: 'postgres://a:hunter22@db' });
    await put('kv/short-word', { note: 'hunter2222' });
    const token = await reader('kv/short');
    expect(lines((await run('respond', { token })).copies)).toEqual(['kv/short-copy exposed']);
    await server.must({ method: 'DELETE', path: 'sys/incidents/exposed/kv/short-copy' });
    expect(await run('respond', { token })).toMatchObject({ contained: true, copies: [{ status: 'dismissed' }] });
  });

  it('counts a version whose time is ahead of its read, although an older one was read last', async () => {
    const [first, second] = [newValue(), newValue()];
    await put('kv/ahead', { key: first });
    const now = systemClock.nowMs.bind(systemClock);
    const ahead = jest.spyOn(systemClock, 'nowMs').mockImplementation(() => now() + 900);
    await put('kv/ahead', { key: second }).finally(() => ahead.mockRestore());
    const token = await reader('kv/ahead');
    await server.must({ path: 'kv/data/ahead?version=1', token });
    expect(lines((await run('respond', { token })).secrets)).toEqual(['kv/ahead exposed']);
  });
});

describe('a responder who gets guesses read', () => {
  async function scene(name: string) {
    const at = `${name}/`;
    await server.write(`sys/namespaces/${name}`);
    await server.write(`${at}sys/mounts/kv`, { type: 'kv-v2' });
    await put(`${at}kv/target`, { url: 'postgres://shop:Zq81xw0Lm4Tb@db' });
    const tokenOf = async (policyName: string, policy: string): Promise<string> => {
      await server.write(`${at}sys/policies/acl/${policyName}`, { policy });
      return (await server.write(`${at}auth/token/create`, { policies: [policyName] })).auth.client_token;
    };
    const responds = `path "sys/*" { capabilities = ["read", "update", "delete", "sudo"] }
      path "auth/*" { capabilities = ["update"] }`;
    const reads = 'path "kv/*" { capabilities = ["read"] }';
    const responder = await tokenOf('responder', `${responds} path "kv/metadata/*" { capabilities = ["list"] }`);
    const guess = async (password: string, caller = responder): Promise<Report> => {
      const path = `${at}kv/data/${randomBytes(4).toString('hex')}`;
      await server.write(path, { data: { password } });
      const token = await tokenOf('reader', reads);
      await server.must({ path, token });
      await nextMillisecond();
      const report = await run('respond', { token }, caller, at);
      await server.must({ method: 'DELETE', path: path.replace('/data/', '/metadata/') });
      return report;
    };
    return { guess, responder, tokenOf, colleague: await tokenOf('colleague', `${responds} ${reads}`) };
  }
  const verdictOf = ({ contained, copies, hidden, warnings }: Report) => ({ contained, copies, hidden, warnings });
  const isExposedFor = async (token: string, namespace: string): Promise<unknown> =>
    (await server.must({ path: `${namespace}/sys/incidents/exposed/kv/target`, token })).data.exposed;

  it('learns nothing of a part of a word, nor for which guess a colleague who may read has marked it', async () => {
    const { guess, responder, colleague } = await scene('spelling');
    const [wrong, right] = ['shop:Zq81xw0A', 'shop:Zq81xw0L'];
    const miss = verdictOf(await guess(wrong));
    expect([miss.contained, verdictOf(await guess(right))]).toEqual([false, miss]);
    expect(lines((await guess(right, colleague)).copies)).toContain('spelling/kv/target exposed');
    expect(JSON.stringify(await guess(right))).not.toContain('kv/target');
    expect((await guess(right)).warnings).toEqual(miss.warnings);
    expect(await isExposedFor(responder, 'spelling')).toBe(true);
  });

  it('finds a generated key within a longer word', async () => {
    const { guess } = await scene('glued');
    const key = 'Zq81xw0Lm4Tb7Hs2Vc9Rd5Nf';
    await put('glued/kv/target', { header: `x${key}y` });
    expect(await guess(key)).toMatchObject({ contained: false, copies: [{ path: 'kv/target', status: 'exposed' }] });
  });

  it('learns nothing of a part of a word by dismissing a mark', async () => {
    const { responder, tokenOf } = await scene('dismissing');
    const path = 'dismissing/kv/data/target';
    const headers = { 'content-type': 'application/merge-patch+json' };
    const patch = (data: object) => server.must({ method: 'PATCH', path, body: { data }, headers });
    const guesses = ['shop:Zq81xw0A', 'shop:Zq81xw0L'];
    await patch({ password: guesses });
    const token = await tokenOf('app', 'path "kv/*" { capabilities = ["read"] }');
    await server.must({ path, token });
    await nextMillisecond();
    await run('respond', { token }, responder, 'dismissing/');
    await patch({ password: null });
    await server.must({ method: 'DELETE', path: 'dismissing/sys/incidents/exposed/kv/target', token: responder });
    const states = [await isExposedFor(responder, 'dismissing')];
    for (const guess of guesses) {
      // As a whole value it would match its digest, which no dismissal of a part removes.
      await patch({ password: `${guess} again` });
      states.push(await isExposedFor(responder, 'dismissing'));
    }
    expect(states).toEqual([null, true, true]);
  });

  it('still learns of a copy whose URL goes on', async () => {
    const report = await (await scene('longer')).guess('postgres://shop:Zq81xw0Lm4Tb@d');
    expect(lines(report.copies)).toEqual(['longer/kv/target exposed']);
  });

  it('is not held up by the text around a generated key that was read', async () => {
    const { guess } = await scene('inner');
    const text = JSON.stringify({ password: 'Server=db;Password=kT9/x2Qm+Zp7wLr4Vb8n1;Encrypt=true' });
    expect(await guess(text)).toMatchObject({ contained: true });
  });
});

describe('a copy that the strict comparison misses', () => {
  const RESPONDS = { 'sys/incidents/*': 'read update delete sudo', 'auth/token/revoke-accessor': 'update' };

  /** Returns a namespace in which a token has read a value, and the tokens of two who respond there. */
  async function scene(name: string, password: string, type = 'kv-v2') {
    const at = `${name}/`;
    await server.write(`sys/namespaces/${name}`);
    await server.write(`${at}sys/mounts/kv`, { type: 'kv-v2' });
    await server.write(`${at}sys/mounts/app`, { type });
    const path = type === 'kv' ? `${at}app/db` : `${at}app/data/db`;
    const write = (data: object) => server.write(path, type === 'kv' ? data : { data });
    await write({ password });
    await server.write(`${at}sys/policies/acl/app`, { policy: 'path "app/*" { capabilities = ["read"] }' });
    const token = (await server.write(`${at}auth/token/create`, { policies: ['app'] })).auth.client_token;
    await server.must({ path, token });
    await nextMillisecond();
    const rules = Object.entries({ ...RESPONDS, 'kv/metadata/*': 'list' }).map(([path, all]) => [at + path, all]);
    return {
      write,
      respond: (caller: string) => run('respond', { token }, caller, at),
      responder: await tokenWith(Object.fromEntries(rules) as Record<string, string>),
      administrator: await tokenWith({ [`${at}*`]: 'read list update delete sudo' }),
    };
  }
  const markOf = (path: string, token: string) =>
    server.must({ path: path.replace('/', '/sys/incidents/exposed/'), token });

  it('keeps a password from being contained, until somebody who may read has looked', async () => {
    const { respond, responder, administrator } = await scene('chosen', 'Winter2027!Paris');
    const before = await respond(responder);
    await put('chosen/kv/backup', { command: 'mysqldump -pWinter2027!Paris' });
    const blind = await respond(responder);
    expect(blind).toMatchObject({ contained: false, complete: false, copies: [], warnings: before.warnings });
    expect(lines((await respond(administrator)).copies)).toEqual(['chosen/kv/backup exposed']);
    expect((await markOf('chosen/kv/backup', responder)).data.exposed).toBe(true);
    await put('chosen/kv/backup', { command: 'mysqldump' });
    expect((await markOf('chosen/kv/backup', responder)).data.exposed).toBeNull();
    expect((await markOf('chosen/kv/backup', administrator)).data.exposed).toBe(false);
    expect(await respond(administrator)).toMatchObject({ contained: true });
  });

  it('leaves it open whether a password in a secret that was read is replaced', async () => {
    const { write, respond, responder, administrator } = await scene('rewritten', 'Spring2027!Milan');
    await respond(responder);
    await write({ command: 'mysql -pSpring2027!Milan' });
    const report = await respond(responder);
    expect(lines(report.secrets)).toEqual(['rewritten/app/db unknown']);
    expect(lines(report.still_exposed)).toEqual(['rewritten/app/db needs-review']);
    const mark = await markOf('rewritten/app/db', responder);
    expect(mark).toMatchObject({ data: { exposed: null }, warnings: [expect.stringContaining('may still hold')] });
    expect(lines((await respond(administrator)).secrets)).toEqual(['rewritten/app/db exposed']);
    expect(lines((await respond(responder)).secrets)).toEqual(['rewritten/app/db exposed']);
  });

  it('is found although KV version 1 has overwritten the password', async () => {
    const { write, respond, responder, administrator } = await scene('flat', 'Summer2027!Turin', 'kv');
    await put('flat/kv/backup', { command: 'mysqldump -pSummer2027!Turin' });
    await respond(responder);
    await write({ password: 'new' });
    expect(await respond(responder)).toMatchObject({ complete: false });
    expect(lines((await respond(administrator)).still_exposed)).toEqual(['flat/kv/backup exposed']);
  });

  it('is named as not covered for a generated key, and counts once a reader has marked it', async () => {
    const key = newValue();
    const { write, respond, responder, administrator } = await scene('generated', key, 'kv');
    const contained = { contained: true, warnings: [expect.stringMatching(/not covered.*generated text/)] };
    expect(await respond(responder)).toMatchObject(contained);
    await write({ password: 'new' });
    expect(await respond(responder)).toMatchObject(contained);
    await put('generated/kv/buried', { text: buried(key) });
    await respond(administrator);
    expect(await respond(responder)).toMatchObject({ contained: false, complete: false });
    await put('generated/kv/buried', { text: 'new' });
    expect(await respond(responder)).toMatchObject(contained);
  });

  it('is found in a role by a root token, and named as not covered for an administrator', async () => {
    const { respond, administrator } = await scene('roles', 'Autumn2027!Genoa');
    await server.write('roles/sys/mounts/sql', { type: 'database' });
    await server.write('roles/sql/roles/app', { db_name: 'shop', creation_statements: 'mysql -pAutumn2027!Genoa' });
    expect((await respond(administrator)).warnings).toEqual([expect.stringMatching(/not covered.*root token/)]);
    expect(await respond(ROOT_TOKEN)).toMatchObject({ contained: false, copies: [{ path: 'sql/roles/app' }] });
  });

  it('is named as not covered for a short password', async () => {
    const { respond } = await scene('brief', 'hunter33');
    expect((await respond(ROOT_TOKEN)).warnings).toEqual([expect.stringMatching(/not covered.*fewer than 12/)]);
  });
});

it('tells how to end each token and secret ID that holds a value, and lists earlier policies', async () => {
  const value = newValue();
  await server.write('sys/namespaces/holding');
  const write = (path: string, body?: object, token?: string) => server.write(`holding/${path}`, body, token);
  const keeper = (await write('auth/token/create', { policies: ['default'], display_name: 'keeper' })).auth;
  await write('cubbyhole/kept', { value }, keeper.client_token);
  const headers = { 'x-vault-wrap-ttl': '1h' };
  await server.must({ method: 'POST', path: 'holding/sys/wrapping/wrap', body: { value }, headers });
  await write('auth/token/create', { policies: ['default'], meta: { value } });
  await write('sys/auth/approle', { type: 'approle' });
  await write('auth/approle/role/web', {});
  await write('auth/approle/role/web/secret-id', { metadata: JSON.stringify({ value }) });
  for (const comment of [value, 'removed'])
    await write('sys/policies/acl/noted', { policy: `# ${comment}\npath "a" { capabilities = ["read"] }` });
  await nextMillisecond();
  const subject = { value, start_time: new Date().toISOString() };
  const report = (token?: string) => run('report', subject, token, 'holding/');

  const withoutRevocation = await report(await tokenWith({ '*': 'read', 'holding/sys/incidents/*': 'update sudo' }));
  expect(JSON.stringify(withoutRevocation)).toContain('keeper');
  expect(JSON.stringify(withoutRevocation)).not.toContain(keeper.accessor);
  const { still_exposed: exposed } = await report();
  const destroy = 'auth/approle/role/web/secret-id-accessor/destroy';
  expect(exposed.map(({ path }) => path)).toEqual([destroy, 'auth/token/', 'cubbyhole/', 'sys/wrapping/wrap']);
  for (const { path, remedy = '' } of exposed) {
    const [, accessor] = /accessor[ =]([^"]+)"/.exec(remedy) ?? [];
    if (path === destroy) await write(path, { secret_id_accessor: accessor });
    else await write('auth/token/revoke-accessor', { accessor });
  }
  const last = await report();
  expect([lines(last.copies), last.contained]).toEqual([['holding/sys/policies/history/acl/noted replaced'], true]);
});

it('marks what a person who leaves has read, and its copies, but not in a preview', async () => {
  const value = newValue();
  for (const name of ['leaver', 'leaver-copy']) await put(`kv/${name}`, { key: value });
  await server.write('sys/policies/acl/leaver', { policy: 'path "kv/*" { capabilities = ["read"] }' });
  await server.write('auth/userpass/users/ann', { password: 'pw', policies: 'leaver' });
  const token = (await server.write('auth/userpass/login/ann', { password: 'pw' })).auth.client_token;
  await server.must({ path: 'kv/data/leaver', token });
  const secrets = [
    { type: 'secret', name: 'kv/leaver' },
    { type: 'copy', name: 'kv/leaver-copy' },
  ];
  for (const isPreview of [true, false]) {
    const { data } = await server.write('sys/access/remove', { name: 'userpass/ann', dry_run: isPreview });
    expect(data).toMatchObject({ removed: !isPreview, secrets });
    expect([await isExposed('kv/leaver'), await isExposed('kv/leaver-copy')]).toEqual([!isPreview, !isPreview]);
  }
});

it('rejects a search of the audit log for a client address that is none', async () => {
  const search = (address: string) => server.write('sys/internal/audit/search', { remote_address: address });
  await expect(search('nope')).rejects.toThrow('remote_address: expected an IP address');
  expect((await search('127.0.0.1')).data.entries).not.toEqual([]);
});
