import { InmemBackend } from '@coffer/storage';
import { limitedNode } from './limited-node.fixture.ts';

const backend = new InmemBackend();
const { ask, must, newToken, rewrite, keys, close } = await limitedNode(backend, {
  cubbyholeBytes: 100_000,
  wrappedBytes: 100_000,
  idempotencyBytes: 50_000,
});
afterAll(close);

const text = (length: number) => 'x'.repeat(length);
const value = { value: text(30_000) };
const statuses = (responses: readonly { status: number }[]) => responses.map(({ status }) => status).sort();

describe('max_cubbyhole_size', () => {
  it('holds for concurrent writes, for each token, and a deletion makes space', async () => {
    const token = await newToken();
    await must('cubbyhole/first', value, { token });
    const all = await Promise.all([1, 2, 3, 4].map((at) => ask(`cubbyhole/a/${at}`, value, { token })));
    expect(statuses(all)).toEqual([204, 204, 400, 400]);
    expect((await ask('cubbyhole/b', value, { token })).error).toContain('100000 bytes (max_cubbyhole_size)');
    await must('cubbyhole/b', value, { token: await newToken() });
    await must('cubbyhole/first', {}, { token, operation: 'delete' });
    await must('cubbyhole/b', value, { token });
  });

  it('counts a cubbyhole once for concurrent writes, after much was written and deleted', async () => {
    const token = await newToken();
    for (let round = 0; round < 3; round++) {
      await must('cubbyhole/a', value, { token });
      await must('cubbyhole/a', {}, { token, operation: 'delete' });
    }
    const listKeys = backend.keys.bind(backend);
    let scans = 0;
    backend.keys = (range) => {
      scans++;
      return listKeys(range);
    };
    await Promise.all(Array.from({ length: 50 }, (_, at) => must(`cubbyhole/${at}`, { a: 'b' }, { token })));
    backend.keys = listKeys;
    expect(scans).toBeLessThan(10);
  });

  it('bounds the number of small entries', async () => {
    const token = await newToken();
    let count = 0;
    while (count < 200 && (await ask(`cubbyhole/${count}`, { a: 'b' }, { token })).status === 204) count++;
    expect(count).toBe(97);
  });

  it('lets a cubbyhole over the limit be read, written back and shrunk', async () => {
    const token = await newToken();
    await must('auth/token/import/cubbyhole', { id: token, path: 'old', data: { value: text(300_000) } });
    const { data } = await must('cubbyhole/old', {}, { token, operation: 'read' });
    await must('cubbyhole/old', data, { token });
    await must('cubbyhole/old', { value: text(200_000) }, { token });
    expect((await ask('cubbyhole/old', data, { token })).status).toBe(400);
  });
});

it('max_wrapped_size counts a response until it is unwrapped or revoked, also after a rewrap', async () => {
  const token = await newToken();
  const wrap = (by = token) => ask('sys/wrapping/wrap', value, { token: by, wrapTtlSeconds: 600 });
  const all = await Promise.all([1, 2, 3, 4, 5].map(() => wrap()));
  expect(statuses(all)).toEqual([200, 200, 200, 400, 400]);
  const [first, second, third] = all.filter(({ status }) => status === 200).map(({ wrap_info }) => wrap_info.token);
  const rewrapped = await must('sys/wrapping/rewrap', { token: first });
  expect((await wrap()).error).toContain('100000 bytes (max_wrapped_size)');
  expect((await must('sys/wrapping/unwrap', { token: rewrapped.wrap_info.token })).data).toEqual(value);
  await must('auth/token/revoke', { token: second });
  await must('cubbyhole/response', {}, { token: String(third), operation: 'read' });
  expect(await keys('sys/wrapping/owner/')).toEqual([]);
  expect(statuses([await wrap(), await wrap(), await wrap(), await wrap(await newToken())])).toEqual([
    200, 200, 200, 200,
  ]);
});

it('max_idempotency_size rejects new keys of one token, but no retry or revocation', async () => {
  const token = await newToken({ meta: { a: text(10_000) } });
  const keyed = (key: string, by = token) => ({ token: by, headers: { 'idempotency-key': key.repeat(16) } });
  for (const key of 'abc') await must('auth/token/renew-self', {}, keyed(key));
  const { status, error } = await ask('cubbyhole/a', { a: 'b' }, keyed('d'));
  expect([status, error]).toEqual([429, expect.stringContaining('max_idempotency_size')]);
  expect((await ask('cubbyhole/a', {}, { token, operation: 'read' })).status).toBe(404);
  await must('auth/token/renew-self', {}, keyed('a'));
  await must('auth/token/renew-self', {}, { token });
  await must('auth/token/renew-self', {}, keyed('d', await newToken()));
  await must('auth/token/revoke-self', {}, keyed('e'));
});

describe('text in memory', () => {
  const names = Array.from({ length: 2000 }, (_, at) => `${at}-${text(80)}`);
  const MOUNT = '16384 (max_mount_metadata_size)';
  const OTHER = '131072 (max_metadata_size)';

  it.each([
    ['sys/mounts/a', 'description', text(16_385), MOUNT, { type: 'kv' }],
    ['sys/mounts/a', 'description', '€'.repeat(6000), MOUNT, { type: 'kv' }],
    ['sys/mounts/a', 'options', { [text(20_000)]: '' }, MOUNT, { type: 'kv' }],
    [
      'sys/mounts/a',
      'options',
      Object.fromEntries(names.slice(0, 100).map((name) => [name, text(200)])),
      MOUNT,
      { type: 'kv' },
    ],
    ['sys/auth/a', 'config', { audit_non_hmac_request_keys: names }, MOUNT, { type: 'userpass' }],
    ['sys/auth/token/tune', 'description', text(20_000), MOUNT, {}],
    ['sys/auth/token/tune', 'passthrough_request_headers', names, MOUNT, {}],
    ['sys/namespaces/a', 'custom_metadata', { a: text(200_000) }, OTHER, {}],
    ['auth/token/create', 'meta', { a: text(200_000) }, OTHER, {}],
    ['auth/token/create', 'display_name', text(200_000), OTHER, {}],
    ['identity/entity', 'policies', names, OTHER, {}],
    ['identity/group', 'policies', names, OTHER, {}],
    ['identity/oidc/client/a', 'redirect_uris', names.map((name) => `https://a.example/${name}`), OTHER, {}],
    ['sys/quotas/config', 'rate_limit_exempt_paths', names, OTHER, {}],
    ['sys/audit/a', 'description', text(200_000), OTHER, { type: 'file', options: { file_path: 'discard' } }],
  ])('%s rejects a large %s', async (path, field, large, limit, rest) => {
    const { status, error } = await ask(path, { ...rest, [field]: large });
    expect([status, error]).toEqual([400, expect.stringContaining(`"${field}" is too large`)]);
    expect(error).toContain(limit);
  });

  it('accepts a description at the limit', async () => {
    expect((await ask('sys/mounts/edge', { type: 'kv', description: text(16_384) })).status).toBe(204);
  });

  it('lets a mount over the limit be written back, tuned, shrunk and disabled, but not grow', async () => {
    await must('sys/mounts/old', { type: 'kv', description: 'OLD' });
    await rewrite('core/mounts/', 'OLD', text(500_000));
    await must('sys/mounts/old/tune', { description: text(500_000) });
    await must('sys/mounts/old/tune', { default_lease_ttl: 1234, listing_visibility: 'unauth' });
    await must('sys/mounts/old/tune', { description: text(400_000) });
    expect((await ask('sys/mounts/old/tune', { description: text(400_001) })).status).toBe(400);
    await must('sys/mounts/old', {}, { operation: 'delete' });
  });

  it('renews and revokes a token, and locks a namespace, that are over the limit', async () => {
    const token = await newToken({ meta: { a: 'OLD-META' } });
    await must('sys/namespaces/large', { custom_metadata: { a: 'OLD-META' } });
    for (const prefix of ['sys/token/id/', 'core/namespaces/']) await rewrite(prefix, 'OLD-META', text(200_000));
    expect((await must('auth/token/renew-self', {}, { token })).auth.metadata).toEqual({ a: text(200_000) });
    await must('auth/token/revoke', { token });
    await must('sys/namespaces/api-lock/lock/large');
  });
});
