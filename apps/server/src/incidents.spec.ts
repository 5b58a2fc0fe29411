import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nextMillisecond, until } from '@coffer/testing';
import { ROOT_TOKEN, TestServer } from './access/test-server.fixture.ts';

// One node. e2e/audit/incident.test.mjs has three, with leases and static roles.

/** The members that the tests read. */
interface IncidentReport {
  readonly generated_time: string;
  readonly complete: boolean;
  readonly warnings: readonly string[];
  readonly leases: readonly Readonly<Record<'namespace' | 'status', string>>[];
  readonly nodes: readonly Readonly<Record<'start_time' | 'end_time', string>>[];
  readonly tokens: readonly Readonly<Record<'type' | 'status', string>>[];
  readonly secrets: readonly Readonly<Record<'path' | 'status', string>>[];
  readonly requests: readonly Readonly<
    Record<'time' | 'token_label' | 'operation' | 'namespace' | 'path' | 'outcome', string>
  >[];
}

const REPORT = 'sys/incidents/report';
const RESPOND = 'sys/incidents/respond';
const UNWRAP = 'sys/wrapping/unwrap';
const VALUE = 'canary-51c2';
const APP = `path "kv*" { capabilities = ["create", "read", "update"] }
path "auth/token/*" { capabilities = ["update"] }
path "sys/secrets/copy" { capabilities = ["update"] }`;
const SUDO = 'path "sys/incidents/*" { capabilities = ["read", "list", "update", "sudo"] }';

let server: TestServer;
let policies = 0;
const folder = mkdtempSync(join(tmpdir(), 'coffer-incidents-'));

async function tokenWith(policy: string, namespace = ''): Promise<{ client_token: string; accessor: string }> {
  const name = `p${String(policies++)}`;
  await server.write(`${namespace}sys/policies/acl/${name}`, { policy });
  return (await server.write(`${namespace}auth/token/create`, { policies: [name] })).auth;
}

const appToken = async (namespace = ''): Promise<string> => (await tokenWith(APP, namespace)).client_token;
const child = async (token: string, body = {}, path = 'auth/token/create'): Promise<string> =>
  (await server.write(path, body, token)).auth.client_token;
const put = (path: string, token?: string): Promise<unknown> =>
  server.write(path, { data: { key: `${VALUE}(${path})` } }, token);
const read = (path: string, token: string): Promise<unknown> => server.must({ path, token });
const isValid = async (token: string): Promise<boolean> =>
  (await server.call({ path: 'auth/token/lookup-self', token })).status === 200;
const run = async (path: string, body: object, token?: string): Promise<IncidentReport> =>
  (await server.write(path, body, token)).data as unknown as IncidentReport;
const readsOf = ({ requests }: IncidentReport): readonly string[] =>
  requests.filter(({ operation }) => operation === 'read').map(({ namespace, path }) => namespace + path);
const statuses = (rows: readonly { status: string }[]): readonly string[] => rows.map(({ status }) => status);
const isExposed = async (path: string, namespace = ''): Promise<unknown> =>
  (await server.must({ path: `${namespace}sys/incidents/exposed/${path}` })).data.exposed;
const secretsOf = ({ secrets }: IncidentReport): readonly string[] =>
  secrets.map(({ path, status }) => `${path} ${status}`);
/** The wrapping token of a read, or of a write if there is a body. */
const wrap = async (path: string, token = ROOT_TOKEN, body?: object): Promise<string> => {
  const headers = { 'x-vault-wrap-ttl': '1h' };
  return (await server.must({ path, token, headers, ...(body && { method: 'POST', body }) })).wrap_info.token;
};
const rewrap = async (token: string): Promise<string> =>
  (await server.write('sys/wrapping/rewrap', { token })).wrap_info.token;

function expectGap({ complete, warnings }: IncidentReport, text: string): void {
  expect([complete, warnings.join('\n')]).toEqual([false, expect.stringContaining(text)]);
}

beforeAll(async () => {
  server = await TestServer.start();
  for (const name of ['one', 'two']) await server.write(`sys/namespaces/${name}`);
  for (const namespace of ['', 'one/', 'two/']) await server.write(`${namespace}sys/mounts/kv`, { type: 'kv-v2' });
  for (const path of ['kv/data/a', 'kv/data/b', 'one/kv/data/a', 'two/kv/data/a']) await put(path);
});

afterAll(async () => {
  await server.stop();
  rmSync(folder, { recursive: true });
});

describe('the report', () => {
  it('follows wrapped, batch and orphan children, and not a token that was only renewed', async () => {
    const [leaked, other] = [await appToken(), await appToken()];
    const headers = { 'x-vault-wrap-ttl': '1h' };
    const wrapped = await server.must({ method: 'POST', path: 'auth/token/create', token: leaked, headers, body: {} });
    const children = [
      await child(wrapped.wrap_info.token, {}, 'sys/wrapping/unwrap'),
      await child(leaked, { type: 'batch' }),
      await child(leaked, {}, 'auth/token/create-orphan'),
    ];
    for (const token of children) await read('kv/data/a', token);
    await server.write('auth/token/renew', { token: other }, leaked);
    await read('kv/data/b', other);
    const report = await run(REPORT, { token: leaked });
    expect(readsOf(report)).toEqual(['kv/data/a', 'kv/data/a', 'kv/data/a']);
    expect(report.tokens.map(({ type, status }) => `${type} ${status}`).sort()).toEqual([
      ...['batch active', 'service active', 'service active', 'service active', 'wrapping inactive'],
    ]);
    expect(await isValid(leaked)).toBe(true);
    expect(await isExposed('kv/a')).toBe(false);
  });

  it('finds a revoked token by its accessor, with its later attempts', async () => {
    const { client_token: leaked, accessor } = await tokenWith(APP);
    await read('kv/data/a', await child(leaked));
    await server.write('auth/token/revoke', { token: leaked });
    await server.call({ path: 'kv/data/b', token: leaked });
    const { requests, tokens } = await run(REPORT, { accessor });
    expect(requests.map(({ token_label: label, path, outcome }) => [label, path, outcome])).toEqual([
      ['token-1', 'auth/token/create', 'fine'],
      ['token-2', 'kv/data/a', 'fine'],
      ['token-1', 'kv/data/b', 'refused'],
    ]);
    expect(tokens).toMatchObject([{ status: 'inactive' }, { status: 'inactive', parent: 'token-1' }]);
  });

  it.each(['log_raw', 'hmac_accessor'])('shows no token, accessor or value from a device with %s', async (option) => {
    const { client_token: leaked, accessor } = await tokenWith(APP);
    const older = await child(leaked);
    const options = { file_path: join(folder, `${option}.log`), [option]: String(option === 'log_raw') };
    await server.write(`sys/audit/${option}`, { type: 'file', options });
    const orphan = await child(older, {}, 'auth/token/create-orphan');
    await read('kv/data/a', orphan);
    await server.call({ path: `kv/data/${orphan}`, token: leaked });
    const report = await run(REPORT, { token: leaked, device: option });
    await server.must({ method: 'DELETE', path: `sys/audit/${option}` });
    expect(readsOf(report)).toEqual(['kv/data/a', 'kv/data/[redacted]']);
    expect(statuses(report.tokens)).toEqual(['active', 'active', 'active']);
    for (const text of [leaked, older, orphan, accessor, VALUE]) expect(JSON.stringify(report)).not.toContain(text);
  });

  it('does not claim to cover entries that were hashed with an earlier key', async () => {
    const leaked = await appToken();
    const device = { type: 'file', options: { file_path: join(folder, 'again.log') } };
    await server.write('sys/audit/again', device);
    await read('kv/data/a', leaked);
    const readTime = (await run(REPORT, { token: leaked, device: 'again' })).requests[0]?.time ?? '';
    await server.must({ method: 'DELETE', path: 'sys/audit/again' });
    await server.write('sys/audit/again', device);
    const report = await run(REPORT, { token: leaked, device: 'again' });
    const { requests, nodes } = report;
    await server.must({ method: 'DELETE', path: 'sys/audit/again' });
    expect(requests).toEqual([]);
    expectGap(report, 'was issued before');
    expect(Date.parse(nodes[0]?.start_time ?? '')).toBeGreaterThan(Date.parse(readTime));
  });

  it('keeps to a period', async () => {
    const leaked = await appToken();
    await read('kv/data/a', leaked);
    const end = (await run(REPORT, { token: leaked })).requests[0]?.time ?? '';
    const start = (await run(REPORT, { token: leaked })).generated_time;
    await read('kv/data/b', leaked);
    const later = await run(REPORT, { token: leaked, start_time: start });
    expect([readsOf(later), later.nodes[0]?.start_time]).toEqual([['kv/data/b'], start]);
    const earlier = await run(REPORT, { token: leaked, end_time: end });
    expect([readsOf(earlier), earlier.nodes[0]?.end_time]).toEqual([['kv/data/a'], end]);
    expectGap(later, 'was issued before');
    expectGap(earlier, 'after end_time');
  });

  it('is CSV in which no cell is a formula', async () => {
    const leaked = await appToken();
    await server.call({ path: encodeURIComponent('=cmd("a,b")'), token: leaked });
    const { text, headers } = await server.call({
      method: 'POST',
      path: REPORT,
      body: { token: leaked, format: 'csv' },
    });
    expect(headers['content-type']).toMatch(/^text\/csv/);
    expect(text).toMatch(/^record,time,.*\r\nreport,.*,complete,/);
    expect(text).toContain(`,read,,"'=cmd(""a,b"")",,refused,`);
  });

  it('does not claim to cover an entity that is older than the period', async () => {
    const { id = '' } = (await server.write('identity/entity', { name: 'old' })).data;
    const whole = await run(REPORT, { entity_id: id });
    expect(whole.complete).toBe(true);
    const start = new Date(Date.parse(whole.generated_time) + 1).toISOString();
    expectGap(await run(REPORT, { entity_id: id, start_time: start }), 'the entity was created before');
  });

  it.each(['json', 'csv'])('redacts tokens and accessors within paths, in %s', async (format) => {
    const [{ client_token: leaked, accessor }, other, ended] = [
      await tokenWith(APP),
      await tokenWith(APP),
      await tokenWith(APP),
    ];
    await server.write('auth/token/revoke', { token: ended.client_token });
    const names = [`x_${leaked}`, `x${other.client_token}`, `x_${accessor}`, other.accessor];
    for (const name of names) await put(`kv/data/${name}`, leaked).then(() => read(`kv/data/${name}`, leaked));
    for (const path of [`lookup-accessor/${ended.accessor}`, 'lookup/custom-id'])
      await server.call({ path: `auth/token/${path}`, token: leaked });
    const { text } = await server.call({ method: 'POST', path: REPORT, body: { token: leaked, format } });
    expect(text).toContain('kv/data/x_[redacted]');
    for (const secret of [leaked, accessor, other.client_token, other.accessor, ended.accessor, 'custom-id'])
      expect(text).not.toContain(secret);
  });

  it('does not count a read that returned 404', async () => {
    const leaked = await appToken();
    await put('kv/data/deleted');
    await server.must({ method: 'DELETE', path: 'kv/data/deleted' });
    for (const name of ['deleted', 'a?version=9', 'later'])
      expect((await server.call({ path: `kv/data/${name}`, token: leaked })).status).toBe(404);
    await put('kv/data/later');
    expect(await run(REPORT, { token: leaked })).toMatchObject({ secrets: [], complete: true });
  });

  it('counts every read where the device leaves out response data', async () => {
    const exclude = JSON.stringify([{ fields: ['/response/data'] }]);
    await server.write('sys/audit/less', { type: 'file', options: { file_path: join(folder, 'less.log'), exclude } });
    const leaked = await appToken();
    await read('kv/data/b', leaked);
    const report = await run(REPORT, { token: leaked, device: 'less' });
    await server.must({ method: 'DELETE', path: 'sys/audit/less' });
    expect(secretsOf(report)).toEqual(['kv/b pending']);
  });

  it('is incomplete if a secret has been moved since it was read', async () => {
    const leaked = await appToken();
    await put('kv/data/moved').then(() => read('kv/data/moved', leaked));
    await server.write('sys/secrets/move', { from: 'kv/moved', to: 'kv/elsewhere' });
    const report = await run(REPORT, { token: leaked });
    expect(secretsOf(report)).toEqual(['kv/moved not-found']);
    expectGap(report, 'moved or deleted');
  });

  it('calls a secret replaced only if no leaked value is current', async () => {
    const leaked = await appToken();
    const next = {
      added: { password: VALUE, more: { pin: 1 }, note: 'x' },
      all: { password: 'new', more: { pin: 2 }, enabled: true },
      destroyed: { password: VALUE },
      nested: { password: 'new', more: { pin: 1 } },
    };
    for (const [name, data] of Object.entries(next)) {
      await server.write(`kv/data/next/${name}`, { data: { password: VALUE, more: { pin: 1 }, enabled: true } });
      await read(`kv/data/next/${name}`, leaked);
      await nextMillisecond();
      await server.write(`kv/data/next/${name}`, { data });
    }
    await server.write('kv/destroy/next/destroyed', { versions: [1] });
    expect(secretsOf(await run(RESPOND, { token: leaked }))).toEqual([
      'kv/next/added exposed',
      'kv/next/all replaced',
      'kv/next/destroyed exposed',
      'kv/next/nested exposed',
    ]);
    for (const name of Object.keys(next)) await server.must({ method: 'DELETE', path: `kv/metadata/next/${name}` });
  });

  it('warns if nothing matches', async () => {
    expect((await run(REPORT, { accessor: 'mistyped' })).warnings.join()).toContain('no audit entry matches');
  });
});

describe('the response', () => {
  it('revokes all tokens of an entity, and those they made for none', async () => {
    await server.write('sys/policies/acl/app', { policy: APP });
    await server.write('sys/auth/userpass', { type: 'userpass' });
    const login = async (name: string): Promise<{ client_token: string; entity_id: string }> => {
      await server.write(`auth/userpass/users/${name}`, { password: 'p', token_policies: 'app' });
      return (await server.write(`auth/userpass/login/${name}`, { password: 'p' }, '')).auth;
    };
    const [first, second, bob] = [await login('ann'), await login('ann'), await login('bob')];
    const orphan = await child(first.client_token, {}, 'auth/token/create-orphan');
    await read('kv/data/a', orphan);
    await read('kv/data/b', bob.client_token);
    const report = await run(RESPOND, { entity_id: first.entity_id, mark: false });
    expect(readsOf(report)).toEqual(['kv/data/a']);
    expect(statuses(report.tokens)).toEqual(['revoked', 'revoked', 'revoked']);
    expect(statuses(report.secrets)).toEqual(['pending']);
    const tokens = [first.client_token, second.client_token, orphan, bob.client_token];
    expect(await Promise.all(tokens.map(isValid))).toEqual([false, false, false, true]);
  });

  it('marks a secret until somebody else writes new values', async () => {
    const leaked = await appToken();
    await server.write('sys/mounts/kv2', { type: 'kv-v2' });
    for (const name of ['copied', 'kept', 'own', 'recreated', 'replaced', 'unread']) await put(`kv2/data/${name}`);
    for (const name of ['kept', 'own', 'recreated', 'replaced']) await read(`kv2/data/${name}`, leaked);
    await read('kv2/metadata/unread', leaked);
    await server.call({ path: 'kv2/unread', token: leaked });
    await server.write('sys/secrets/copy', { from: 'kv2/copied', to: 'kv2/copy' }, leaked);
    await put('kv2/data/own', leaked);
    await server.write('kv2/data/replaced', { data: { key: 'new' } });
    const { secrets, tokens } = await run(RESPOND, { token: leaked, revoke: false });
    expect(statuses(tokens)).toEqual(['active']);
    expect(secrets.map(({ path, status }) => `${path} ${status}`)).toEqual([
      ...[
        'kv2/copied exposed',
        'kv2/copy exposed',
        'kv2/kept exposed',
        'kv2/own exposed',
        'kv2/recreated exposed',
        'kv2/replaced replaced',
      ],
    ]);
    const page = async (query: string): Promise<unknown> =>
      (await server.must({ path: `sys/incidents/exposed?list=true&${query}` })).data.keys;
    expect(await page('after=kv2/copy&limit=2')).toEqual(['kv2/kept', 'kv2/own']);
    await server.write('kv2/data/own', { data: { key: 'new' } });
    await server.write('kv2/metadata/kept', { max_versions: 3 });
    await server.must({ method: 'DELETE', path: 'kv2/metadata/recreated' });
    await put('kv2/data/recreated');
    expect(await page('')).toEqual(['kv2/copied', 'kv2/copy', 'kv2/kept', 'kv2/recreated']);
    expect([await isExposed('kv2/kept'), await isExposed('kv2/own')]).toEqual([true, false]);
  });

  it('marks a secret of KV version 1 until its data changes, also across an upgrade', async () => {
    const leaked = await appToken();
    await server.write('sys/mounts/kv1', { type: 'kv' });
    for (const name of ['changed', 'same']) await put(`kv1/${name}`).then(() => read(`kv1/${name}`, leaked));
    await run(RESPOND, { token: leaked });
    const late = await appToken();
    await put('kv1/unmarked').then(() => read('kv1/unmarked', late));
    await put('kv1/same');
    await server.write('kv1/changed', { key: 'new' });
    expect([await isExposed('kv1/same'), await isExposed('kv1/changed')]).toEqual([true, false]);
    await server.write('sys/mounts/kv1/tune', { options: { version: '2' } });
    await until(async () => (await server.call({ path: 'kv1/data/same' })).status === 200);
    expect(await isExposed('kv1/same')).toBe(true);
    expect((await run(REPORT, { token: late })).secrets).toMatchObject([{ path: 'kv1/unmarked', status: 'pending' }]);
  });

  it('does not revoke its own caller', async () => {
    const leaked = (await tokenWith(`${APP}\n${SUDO}`)).client_token;
    const { status, text } = await server.call({
      method: 'POST',
      path: RESPOND,
      body: { token: leaked },
      token: await child(leaked),
    });
    expect([status, text]).toEqual([400, expect.stringContaining('your own token')]);
    expect(await isValid(leaked)).toBe(true);
  });
});

describe('a wrapped response', () => {
  it('leads to a batch token that another token unwrapped', async () => {
    const leaked = await appToken();
    const wrapping = await wrap('auth/token/create-orphan', leaked, { type: 'batch' });
    await read('kv/data/b', await child(await appToken(), { token: await rewrap(wrapping) }, UNWRAP));
    const report = await run(REPORT, { token: leaked });
    expect(report.requests.map(({ path }) => path)).toEqual(['auth/token/create-orphan', 'kv/data/b']);
    expect([report.tokens.at(-1), report.complete]).toMatchObject([{ type: 'batch', status: 'active' }, true]);
  });

  it('makes the report incomplete if the log does not show the batch token in it', async () => {
    const leaked = await appToken();
    await read('cubbyhole/response', await wrap('auth/token/create-orphan', leaked, { type: 'batch' }));
    expectGap(await run(REPORT, { token: leaked }), 'do not show what became of');
  });

  it('does not lead to a token that was only renewed', async () => {
    const [leaked, other] = [await appToken(), await appToken()];
    await server.write(UNWRAP, { token: await wrap('auth/token/renew', leaked, { token: other }) });
    await run(RESPOND, { token: leaked });
    expect(await isValid(other)).toBe(true);
  });

  it('exposes the secret of another client to the token that unwraps it', async () => {
    const leaked = await appToken();
    for (const name of ['given', 'withheld']) await put(`kv/data/${name}`);
    await server.write(UNWRAP, { token: await rewrap(await wrap('kv/data/given')) }, leaked);
    const token = await wrap('kv/data/withheld');
    await server.write('sys/wrapping/lookup', { token }, leaked);
    const report = await run(RESPOND, { token: leaked });
    expect([secretsOf(report), readsOf(report), report.complete]).toEqual([['kv/given exposed'], [], true]);
    expect(report.warnings.join()).toContain('"kv/data/given"');
  });

  it.each(['token', 'accessor'] as const)('exposes its secret if the wrapping %s leaks', async (field) => {
    await put(`kv/data/${field}`);
    const { wrap_info: info } = await server.must({ path: `kv/data/${field}`, headers: { 'x-vault-wrap-ttl': '1h' } });
    await server.write(UNWRAP, {}, info.token);
    const report = await run(RESPOND, { [field]: info[field] });
    expect(secretsOf(report)).toEqual([`kv/${field} exposed`]);
    expect(report.tokens).toMatchObject([{ type: 'wrapping', status: 'inactive' }]);
  });

  it('makes the report incomplete if it is older than the log', async () => {
    const token = await wrap('kv/data/b');
    await server.write('sys/audit/late', { type: 'file', options: { file_path: join(folder, 'late.log') } });
    const leaked = await appToken();
    await server.write(UNWRAP, { token }, leaked);
    const report = await run(REPORT, { token: leaked, device: 'late' });
    await server.must({ method: 'DELETE', path: 'sys/audit/late' });
    expectGap(report, 'do not show what was wrapped');
  });

  it('is revoked after another token has rewrapped it', async () => {
    const leaked = await appToken();
    const token = await rewrap(await rewrap(await wrap('kv/data/b', leaked)));
    await run(RESPOND, { token: leaked, mark: false });
    expect((await server.call({ method: 'POST', path: UNWRAP, body: { token } })).status).toBe(400);
  });

  it('has its lease revoked in the namespace that issued it', async () => {
    await server.write('one/sys/mounts/pki', { type: 'pki' });
    await server.write('one/pki/root/generate/internal', { common_name: 'root', key_type: 'ec', ttl: '100h' });
    await server.write('one/pki/roles/any', { allow_any_name: true, generate_lease: true, key_type: 'ec', ttl: '1h' });
    const leaked = await appToken();
    const token = await wrap('one/pki/issue/any', ROOT_TOKEN, { common_name: 'a' });
    const { lease_id } = (await server.write(UNWRAP, { token }, leaked)) as { lease_id?: string };
    expect((await run(RESPOND, { token: leaked })).leases).toMatchObject([{ namespace: 'one/', status: 'revoked' }]);
    expect((await server.call({ method: 'POST', path: 'one/sys/leases/lookup', body: { lease_id } })).status).toBe(400);
  });

  it('is followed by the report of its namespace if it was rewrapped outside', async () => {
    const leaked = await appToken('one/');
    const token = await rewrap(await wrap('one/kv/data/a', leaked));
    expect((await run(`one/${RESPOND}`, { token: leaked, mark: false })).complete).toBe(true);
    expect((await server.call({ method: 'POST', path: UNWRAP, body: { token } })).status).toBe(400);
  });
});

describe('a caller', () => {
  it('needs sudo on every path', async () => {
    const token = (await tokenWith(SUDO.replace(', "sudo"', ''))).client_token;
    const calls = [
      ...[REPORT, RESPOND].map((path) => ({ method: 'POST', path, body: { accessor: 'a' } })),
      ...['sys/incidents/exposed?list=true', 'sys/incidents/exposed/kv/a'].map((path) => ({ path })),
    ];
    const allowed = (await tokenWith(SUDO)).client_token;
    for (const call of calls) {
      expect((await server.call({ ...call, token })).status).toBe(403);
      expect((await server.call({ ...call, token: allowed })).status).toBe(200);
    }
  });

  it('revokes only what its policies allow, and the audit log has the attempt', async () => {
    const leaked = await appToken();
    const token = (await tokenWith(SUDO)).client_token;
    const headers = { 'x-test-label': 'narrow' };
    const { data } = await server.must({ method: 'POST', path: RESPOND, body: { token: leaked }, token, headers });
    expect(data.tokens).toMatchObject([{ status: 'failed', error: expect.stringContaining('permission denied') }]);
    expect(await isValid(leaked)).toBe(true);
    const responses = server.audited('narrow').filter(({ type }) => type === 'response');
    expect(responses.map(({ request }) => request.path)).toEqual(['auth/token/revoke-accessor', RESPOND]);
  });

  it('stays within its namespace', async () => {
    const admin = (await tokenWith('path "*" { capabilities = ["update", "sudo"] }', 'one/')).client_token;
    const everywhere = (await tokenWith('path "*" { capabilities = ["read"] }')).client_token;
    const [own, sibling] = [await appToken('one/'), await appToken('two/')];
    for (const namespace of ['', 'one/', 'two/']) await read(`${namespace}kv/data/a`, everywhere);
    await read('two/kv/data/a', sibling);
    expect(readsOf(await run(`one/${RESPOND}`, { token: everywhere }, admin))).toEqual(['one/kv/data/a']);
    expect(await run(`one/${RESPOND}`, { token: sibling }, admin)).toMatchObject({
      requests: [],
      tokens: [{ type: '' }],
    });
    expect([await isExposed('kv/a', 'one/'), await isExposed('kv/a', 'two/')]).toEqual([true, false]);
    expect(statuses((await run(`one/${RESPOND}`, { token: own }, admin)).tokens)).toEqual(['revoked']);
    // From above, both tokens are still there to be revoked.
    for (const token of [sibling, everywhere])
      expect(statuses((await run(RESPOND, { token })).tokens)).toEqual(['revoked']);
    expect(await isExposed('kv/a', 'two/')).toBe(true);
  });

  it('is not told that a token of a parent namespace is inactive', async () => {
    await server.write('sys/policies/acl/reader', { policy: 'path "*" { capabilities = ["read"] }' });
    await server.write('sys/auth/staff', { type: 'userpass' });
    await server.write('auth/staff/users/eve', { password: 'p', token_policies: 'reader' });
    const { client_token: token, entity_id } = (await server.write('auth/staff/login/eve', { password: 'p' }, '')).auth;
    await read('one/kv/data/a', token);
    for (const subject of [{ token }, { entity_id }]) {
      const report = await run(`one/${RESPOND}`, subject);
      expect(statuses(report.tokens)).toEqual(['unknown']);
      expectGap(report, 'parent namespace');
    }
    const own = await appToken('one/');
    await child(own, {}, 'one/auth/token/create');
    await run(`one/${RESPOND}`, { token: own });
    const again = await run(`one/${REPORT}`, { token: own });
    expect(statuses(again.tokens)).toEqual(['inactive', 'inactive']);
    expect(again.warnings.join()).not.toContain('parent namespace');
  });

  it.each(['revoke', 'rotate', 'mark'])('cannot turn off %s with an empty value', async (name) => {
    for (const value of [null, '']) {
      const { status, text } = await server.call({
        method: 'POST',
        path: RESPOND,
        body: { token: 'a', [name]: value },
      });
      expect([status, text]).toEqual([400, expect.stringContaining(`${name}: expected true or false`)]);
    }
  });

  it.each([
    [{}, 'exactly one of token, accessor, entity_id and value'],
    [{ token: ' ' }, 'exactly one of'],
    [{ token: 'a', entity_id: 'b' }, 'exactly one of'],
    [{ token: { a: 1 } }, 'token'],
    [{ accessor: 'a'.repeat(70_000) }, 'accessor has more than'],
    [{ token: 'a', format: 'xml' }, 'format'],
    [{ token: 'a', start_time: 'yesterday' }, 'start_time'],
    [{ token: 'a', start_time: 2000, end_time: 1000 }, 'start_time must not be after end_time'],
    [{ token: 'a', device: 'none' }, 'device'],
  ])('is told what is wrong with bad input (%#)', async (body, message) => {
    for (const path of [REPORT, RESPOND]) {
      const { status, text } = await server.call({ method: 'POST', path, body });
      expect([status, text]).toEqual([400, expect.stringContaining(message)]);
    }
  });

  it('is told of a bad limit, and of a path outside of KV', async () => {
    expect((await server.call({ path: 'sys/incidents/exposed?list=true&limit=0' })).text).toContain('limit must be');
    expect((await server.call({ path: 'sys/incidents/exposed/sys/a' })).text).toContain('not in a KV mount');
  });
});
