import { LABEL_HEADER, TestServer } from './test-server.fixture.ts';
import type { AuditEntry, Call } from './test-server.fixture.ts';

let server: TestServer;
let token: string;
let labels = 0;

beforeAll(async () => {
  server = await TestServer.start();
  await server.write('sys/mounts/secret', { type: 'kv' });
  await server.write('sys/auth/userpass', { type: 'userpass' });
  await server.write('auth/userpass/users/ann', { password: 'right' });
  await server.write('sys/namespaces/locked');
  await server.write('sys/namespaces/open');
  await server.write('sys/namespaces/api-lock/lock/locked');
  token = (await server.write('auth/token/create', { display_name: 'suspect' })).auth.client_token;
});
afterAll(() => server.stop());

async function send(call: Call): Promise<{ readonly status: number; readonly entries: readonly AuditEntry[] }> {
  const label = String(labels++);
  const { status } = await server.call({ token, ...call, headers: { ...call.headers, [LABEL_HEADER]: label } });
  return { status, entries: server.audited(label) };
}

const post = (path: string, body: unknown, headers = {}): Call => ({ method: 'POST', path, body, headers });
const read = (headers: Record<string, string>): Call => ({ path: 'secret/a', headers });

const REJECTIONS: readonly (readonly [what: string, call: Call, status: number, path: string])[] = [
  ['a locked namespace', read({ 'x-vault-namespace': 'locked' }), 503, 'secret/a'],
  ['a missing namespace', read({ 'x-vault-namespace': 'missing' }), 404, 'secret/a'],
  ['a path of the root namespace in another one', { path: 'open/sys/audit' }, 400, 'sys/audit'],
  ['a write to a directory', post('secret/a/', {}), 400, 'secret/a/'],
  ['a body that is not JSON', post('secret/a', '{"password": canary'), 400, 'secret/a'],
  [
    'a body that is nested too deeply',
    post('secret/a', `{"a":${'['.repeat(9000)}${']'.repeat(9000)}}`),
    400,
    'secret/a',
  ],
  ['a body that is too large', post('secret/a', undefined, { 'content-length': '900000000' }), 413, 'secret/a'],
  [
    'a large body for a login',
    post('auth/userpass/login/ann', { a: 'x'.repeat(200_000) }),
    413,
    'auth/userpass/login/ann',
  ],
  [
    'a PATCH of the wrong content type',
    { ...post('secret/a', {}, { 'content-type': 'text/plain' }), method: 'PATCH' },
    415,
    'secret/a',
  ],
  ['an unknown method', { method: 'TRACE', path: 'secret/a' }, 405, 'secret/a'],
  ['a path with ".."', { path: 'secret/../sys/mounts?token=canary' }, 400, 'secret/../sys/mounts'],
  ['a path with a control character', { path: 'secret/a%0Ab' }, 400, 'secret/a%0Ab'],
  ['a malformed query', { path: 'secret/a?list=maybe' }, 400, 'secret/a'],
  ['a malformed X-Vault-Wrap-TTL', read({ 'x-vault-wrap-ttl': 'soon' }), 400, 'secret/a'],
  ['a malformed X-Vault-Index', read({ 'x-vault-index': 'nonsense' }), 400, 'secret/a'],
  ['a malformed Idempotency-Key', post('secret/a', { a: 1 }, { 'idempotency-key': 'k'.repeat(999) }), 400, 'secret/a'],
  ['an unclaimed well-known name', { path: '/.well-known/nothing' }, 404, '.well-known/nothing'],
  ['a request of another site to a browser session', { path: '/ui/v1/secret/a' }, 403, 'ui/v1/secret/a'],
  ['a missing mount', { path: 'missing/a' }, 404, 'missing/a'],
];

describe('a rejected request', () => {
  it.each(REJECTIONS)('is audited with its client: %s', async (_, call, status, path) => {
    const sent = await send(call);
    expect(sent.status).toBe(status);
    const common = { auth: { display_name: 'token-suspect' }, request: { path, remote_address: '127.0.0.1' } };
    expect(sent.entries).toMatchObject([
      { type: 'request', ...common },
      { type: 'response', ...common, error: expect.any(String) as string },
    ]);
    expect(JSON.stringify(sent.entries)).not.toContain('canary');
  });

  it('names the locked namespace and the reason in plain text', async () => {
    const { entries } = await send({ path: 'locked/secret/a' });
    expect(entries[1]).toMatchObject({
      request: { namespace: { path: 'locked/' } },
      error: 'API access to this namespace has been locked by an administrator',
    });
  });

  it('has an entry of bounded size, whatever namespace it names', async () => {
    const { entries } = await send(read({ 'x-vault-namespace': 'n'.repeat(12_000) }));
    expect(entries).toHaveLength(2);
    expect(JSON.stringify(entries[0]).length).toBeLessThan(2000);
  });

  it('is audited when its user is locked out', async () => {
    const login = (password: string): Call => ({ ...post('auth/userpass/login/ann', { password }), token: '' });
    for (let tries = 0; tries < 5; tries++) await send(login('wrong'));
    expect(await send(login('right'))).toMatchObject({ status: 403, entries: [{}, { error: 'permission denied' }] });
  });

  it('is not audited on the status paths', async () => {
    expect(await send(post('sys/unseal', '{'))).toEqual({ status: 400, entries: [] });
  });
});

describe('under a rate limit quota', () => {
  const entryCounts = async (call: Call): Promise<readonly string[]> => {
    const counts: string[] = [];
    for (let count = 0; count < 5; count++) {
      const { status, entries } = await send({ ...call, token: '' });
      counts.push(`${String(status)}: ${String(entries.length)}`);
    }
    return counts;
  };
  const limited = async (name: string): Promise<void> => {
    await server.write(`sys/mounts/${name}`, { type: 'kv' });
    await server.write(`sys/quotas/rate-limit/${name}`, { path: `${name}/`, rate: 2, interval: '1h' });
  };

  it('the first rejection is audited, and a flood is not', async () => {
    await limited('one');
    expect(await entryCounts({ path: 'one/a' })).toEqual(['403: 2', '403: 2', '429: 1', '429: 0', '429: 0']);
  });

  it('malformed requests cannot write more entries than well-formed ones', async () => {
    await limited('two');
    expect(await entryCounts(post('two/a', '{'))).toEqual(['400: 2', '400: 2', '400: 2', '400: 0', '400: 0']);
  });

  it('each rejection is audited with enable_rate_limit_audit_logging', async () => {
    await limited('three');
    await server.write('sys/quotas/config', { enable_rate_limit_audit_logging: true });
    expect(await entryCounts({ path: 'three/a' })).toEqual(['403: 2', '403: 2', '429: 1', '429: 1', '429: 1']);
  });
});
