/* e2e/security/gitleaks.test.mjs has the real scanner judge these tokens. */
import { ask, attacker, close, made } from './tenants.fixture.ts';

afterAll(close);

const newToken = async (namespace: string): Promise<string> =>
  String((await made(namespace, 'auth/token/create', { policies: ['default'], ttl: '1h' })).client_token);
const lookUpSelf = async (token: string): Promise<number> =>
  (await ask('', token, 'read', 'auth/token/lookup-self')).status;

it('service tokens have the length and characters that scanners expect, also in a namespace', async () => {
  for (const token of [await newToken(''), await newToken('blue')]) expect(token).toMatch(/^hvs\.\d[\w-]{89,119}$/);
});

it("a namespace's token is looked up, renewed and revoked from the parent", async () => {
  const token = await newToken('blue');
  expect(await made('', 'auth/token/lookup', { token })).toMatchObject({ id: token, namespace_path: 'blue/' });
  expect(await made('', 'auth/token/renew', { token })).toMatchObject({ client_token: token });
  await made('', 'auth/token/revoke', { token });
  expect(await lookUpSelf(token)).toBe(403);
});

it("a token is invalid without its namespace's ID, or with another's", async () => {
  const token = await newToken('blue');
  const start = token.slice(0, -7);
  const statuses = [token, start, `${start}.${token.slice(-6)}`, start + attacker.slice(-7)].map(lookUpSelf);
  expect(await Promise.all(statuses)).toEqual([200, 403, 403, 403]);
});

it.each(['', 'blue'])('a tenant does not learn whether a token of "%s" exists', async (namespace) => {
  const token = await newToken(namespace);
  const revoke = () => ask('red', attacker, 'update', 'auth/token/revoke', { token });
  const whileValid = await revoke();
  await made('', 'auth/token/revoke', { token });
  expect([whileValid.status, (await revoke()).text]).toEqual([400, whileValid.text]);
});
