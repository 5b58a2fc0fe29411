import { jest } from '@jest/globals';
import { call, sessionHeaders } from './call.ts';
import { siteWarnings } from './site-warnings.ts';

const storage = { getItem: () => '財務', setItem: () => undefined };
Object.assign(globalThis, { location: { origin: '' }, localStorage: storage, sessionStorage: storage });

afterEach(() => siteWarnings.set([]));

it('sends the namespace as UTF-8', () => {
  const sent = new Headers({ 'x-vault-namespace': sessionHeaders()['x-vault-namespace'] ?? '' });
  expect(Buffer.from(sent.get('x-vault-namespace') ?? '', 'latin1').toString()).toBe('財務');
});

it('shows the header warnings of each write', async () => {
  const fetched = jest.spyOn(globalThis, 'fetch');
  for (const value of ['a%7Cb | %C3%A4', 'later']) {
    fetched.mockResolvedValueOnce(new Response(null, { status: 204, headers: { 'x-coffer-warning': value } }));
    await call('POST', 'sys/leases/revoke', { session: 'none' });
  }
  fetched.mockRestore();
  expect(siteWarnings.get()).toEqual(['a|b', 'ä', 'later']);
});

it.each(['secret/data/t/../elsewhere', 'secret/data/./a', 'sys/mounts/..'])('does not send %s', async (path) => {
  const fetched = jest.spyOn(globalThis, 'fetch').mockResolvedValue(new Response(null, { status: 204 }));
  await expect(call('POST', path, { session: 'none' })).rejects.toMatchObject({ status: 400 });
  expect(fetched).not.toHaveBeenCalled();
  fetched.mockRestore();
});

it.each([
  ['GET', '{"errors":[]}', 404],
  ['GET', '{"data":{"metadata":{}}}', 404],
  ['PATCH', '', 404],
  ['GET', '', 502],
  ['GET', '<html>404 Not Found</html>', 502],
  ['PATCH', '{"message":"no Route matched"}', 502],
] as const)("tells Coffer's 404 from a proxy's: %s with %j is %d", async (method, body, status) => {
  const fetched = jest.spyOn(globalThis, 'fetch').mockResolvedValueOnce(new Response(body, { status: 404 }));
  await expect(call(method, 'secret/data/a', { session: 'none' })).rejects.toMatchObject({ status });
  fetched.mockRestore();
});
