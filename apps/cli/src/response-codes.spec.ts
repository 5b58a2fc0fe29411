/* The codes that commands decide by come from the server, not from its texts. */
import { ApiClient } from '@coffer/api-client';
import type { ApiRequest } from '@coffer/api-client';
import { realServer } from './cli.fixture.ts';

const server = await realServer();
const settings = { address: process.env.VAULT_ADDR ?? '', skipVerify: false, timeoutMs: 0, retriesMax: 0 };
const client = new ApiClient({ ...settings, token: 'root' });
const codesAfter = async (request: ApiRequest): Promise<unknown> =>
  (await client.sendRaw(request)).headers['x-coffer-codes'];

it.each<[string | undefined, ApiRequest]>([
  [undefined, { method: 'GET', path: 'secret/data/missing' }],
  ['invalid-token', { method: 'GET', path: 'secret/data/a', token: 'hvs.unknown' }],
  ['unsupported-path', { method: 'GET', path: 'sys/nothing' }],
  ['unsupported-operation', { method: 'DELETE', path: 'sys/mounts' }],
  ['namespace-not-found', { method: 'GET', path: 'secret/a', headers: { 'X-Vault-Namespace': 'nowhere' } }],
  ['invalid-accessor', { method: 'POST', path: 'auth/token/lookup-accessor', body: { accessor: 'unknown' } }],
  ['cas-mismatch', { method: 'POST', path: 'secret/data/a', body: { data: { a: 'b' }, options: { cas: 7 } } }],
])('the server sends %s for %j', async (code, request) => {
  expect(await codesAfter(request)).toBe(code);
});

it('the server sends rate-limited and sealed', async () => {
  await server.write('sys/quotas/rate-limit/slow', { path: 'secret/', rate: 1, interval: '1h' });
  const read = { method: 'GET', path: 'secret/data/a' } as const;
  expect([await codesAfter(read), await codesAfter(read)]).toEqual([undefined, 'rate-limited']);
  await server.write('sys/seal');
  expect(await codesAfter(read)).toBe('sealed');
});
