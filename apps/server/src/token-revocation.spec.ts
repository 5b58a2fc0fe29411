import { ask, attacker, close, made, owner, rootToken, store } from './tenants.fixture.ts';
import type { Data } from './tenants.fixture.ts';

const KEY = 'sys/rotate/batch-token-key';

beforeAll(async () => {
  await made('blue', 'ssh/roles/otp', { key_type: 'otp', default_user: 'ann', cidr_list: '192.0.2.0/24' });
  for (const name of ['ann', 'bob'])
    await made('blue', `auth/userpass/users/${name}`, { password: 'pw', token_type: 'batch', token_policies: 'admin' });
});
afterAll(close);

const write = async (namespace: string, token: string, path: string, data: Data = {}) =>
  (await ask(namespace, token, 'update', path, data)).status;
const isValid = async (token: unknown) =>
  (await ask('blue', String(token), 'read', 'auth/token/lookup-self')).status === 200;

/** A batch token with a lease. */
async function client(path = 'auth/token/create-orphan', data: Data = { type: 'batch', policies: ['admin'] }) {
  const auth = await made('blue', path, data);
  const token = String(auth.client_token);
  const { text } = await ask('blue', token, 'update', 'ssh/creds/otp', { ip: '192.0.2.1' });
  const lease = { lease_id: (JSON.parse(text) as Data).lease_id };
  const state = async () => {
    const { body } = await ask('blue', rootToken, 'update', 'sys/leases/lookup', lease);
    return { token: await isValid(token), lease: Number(body.data?.ttl) > 0 };
  };
  return { token, entityId: auth.entity_id, state };
}
const login = (name: string) => client(`auth/userpass/login/${name}`, { password: 'pw' });
const VALID = { token: true, lease: true };
const REVOKED = { token: false, lease: false };

describe('a batch token and its leases', () => {
  it.each(['blue', ''])('are revoked from the namespace "%s" only with batch=true', async (namespace) => {
    const [{ token, state }, other] = [await client(), await client()];
    expect(await write(namespace, rootToken, 'auth/token/revoke', { token })).toBe(400);
    expect(await write('red', attacker, 'auth/token/revoke', { token, batch: true })).toBe(400);
    expect(await state()).toEqual(VALID);
    for (let time = 0; time < 2; time++)
      expect(await write(namespace, rootToken, 'auth/token/revoke', { token, batch: true })).toBe(204);
    expect([await state(), await other.state()]).toEqual([REVOKED, VALID]);
  });

  it('are revoked by the token itself', async () => {
    const { token, state } = await login('bob');
    expect(await write('blue', token, 'auth/token/revoke-self', { batch: true })).toBe(204);
    expect(await state()).toEqual(REVOKED);
  });

  it('are revoked by the ID in the creator index', async () => {
    const before = store.list('sys/token/summary/');
    const { state } = await client();
    const id = store.list('sys/token/summary/').find((name) => !before.includes(name));
    expect(await write('red', attacker, 'auth/token/revoke-batch', { id })).toBe(400);
    expect(await write('blue', owner, 'auth/token/revoke-batch', { id })).toBe(204);
    expect(await state()).toEqual(REVOKED);
  });

  it('are revoked by entity, which can log in again', async () => {
    const [ann, bob] = [await login('ann'), await login('bob')];
    expect(await write('red', attacker, 'auth/token/revoke-batch', { entity_id: ann.entityId })).toBe(400);
    expect(await write('blue', ann.token, 'auth/token/revoke-batch', { entity_id: ann.entityId })).toBe(204);
    expect([await ann.state(), await bob.state(), await (await login('ann')).state()]).toEqual([REVOKED, VALID, VALID]);
  });

  it('are revoked by issue time and TTL', async () => {
    const ofTtl = (ttl: string) => client(undefined, { type: 'batch', policies: ['admin'], ttl });
    const [earlier, , named, shorter] = [await ofTtl('1h'), await login('bob'), await ofTtl('1h'), await ofTtl('30m')];
    const { issue_time } = await made('blue', 'auth/token/lookup', { token: named.token });
    await made('red', 'auth/token/revoke-batch', { issued_after: 1 });
    await made('blue', 'auth/token/revoke-batch', { issued_after: issue_time, creation_ttl: '1h' });
    expect([await earlier.state(), await named.state(), await shorter.state()]).toEqual([VALID, REVOKED, VALID]);
  });

  it('survive a rotation of the key, and are revoked when it is retired', async () => {
    const before = await client();
    expect(await write('blue', owner, KEY)).toBe(400);
    expect((await ask('', rootToken, 'update', `${KEY}/retire`)).text).toContain('rotate the key first');
    expect(await made('', KEY)).toMatchObject({ version: 2, keys: [{ rotation_time: null }, { version: 1 }] });
    const after = await client();
    expect(await before.state()).toEqual(VALID);
    expect(await made('', `${KEY}/retire`)).toMatchObject({ keys: [{ version: 2 }] });
    expect([await before.state(), await after.state()]).toEqual([REVOKED, VALID]);
  });
});

it.each<[Data, string]>([
  [{}, 'id, entity_id or issued_after is required'],
  [{ id: 'hvb.x' }, 'id: expected 64'],
  [{ id: 'a'.repeat(64) }, 'expire_time is required'],
  [{ id: 'a'.repeat(64), entity_id: 'e' }, 'entity_id cannot be combined'],
  [{ entity_id: 'a/b' }, 'entity_id: expected'],
  [{ entity_id: 'e', expire_time: 1 }, 'expire_time requires id'],
  [{ issued_after: 20, issued_before: 10 }, 'issued_after must not'],
])('revoke-batch rejects %j', async (data, message) => {
  await expect(made('', 'auth/token/revoke-batch', data)).rejects.toThrow(message);
});

it("finds an accessor from a parent namespace, for a caller whose policy names the token's namespace", async () => {
  const callerWith = async (name: string, path: string) => {
    await made('', `sys/policies/acl/${name}`, { policy: `path "${path}" { capabilities = ["update"] }` });
    return String((await made('', 'auth/token/create', { policies: [name] })).client_token);
  };
  const [ofRoot, ofBlue] = [await callerWith('own', 'auth/token/*'), await callerWith('blue', 'blue/auth/token/*')];
  const { client_token: token, accessor } = await made('blue', 'auth/token/create');
  for (const [verb, status] of Object.entries({ lookup: 200, renew: 200, revoke: 204 })) {
    const path = `auth/token/${verb}-accessor`;
    expect(await write('', ofRoot, path, { accessor })).toBe(403);
    expect(await write('red', attacker, path, { accessor })).toBe(400);
    expect(await isValid(token)).toBe(true);
    expect(await write('', ofBlue, path, { accessor })).toBe(status);
  }
  expect(await isValid(token)).toBe(false);
});

describe('the batch token routes', () => {
  const rule = (path: string, list = '"update", "sudo"') => `path "${path}" { capabilities = [${list}] }`;
  const denied = ['revoke', 'revoke-accessor'].map((name) => rule(`auth/token/${name}`, '"deny"'));

  it.each([
    ['auth/token/revoke-batch', 403, [rule('auth/token/*'), ...denied]],
    ['auth/token/revoke-batch', 204, [rule('auth/token/revoke-batch')]],
    ['sys/rotate/derivation-key', 403, [rule('sys/rotate/*')]],
    ['sys/rotate/derivation-key', 403, [rule('sys/rotate/*', '"update"'), rule('sys/leases/*')]],
    [`${KEY}/retire`, 403, [rule('sys/rotate/*')]],
  ])('do not widen an older policy: %s gives %d', async (path, status, rules) => {
    await made('', 'sys/policies/acl/older', { policy: rules.join('\n') });
    const { client_token: token } = await made('', 'auth/token/create', { policies: ['older'] });
    expect(await write('', String(token), path, { issued_after: 1 })).toBe(status);
  });

  it('decide on retiring keys whatever unrelated rules a token has', async () => {
    const prefix = (path: string, list?: string) => rule(`sys/leases/revoke-prefix/${path}`, list);
    for (const [status, ...rules] of [
      [200, prefix('auth/*')],
      [200, prefix('auth/')],
      [200, prefix('*')],
      [403, prefix('auth')],
      [403, prefix('+'), prefix('auth/*', '"deny"')],
      [403, prefix('*'), prefix('auth/*', '"deny"')],
      [403, prefix('*'), prefix('auth', '"deny"')],
      [403, prefix('*'), prefix('auth/', '"deny"')],
      [403, prefix('*', '"read"'), prefix('auth/*')],
    ] as const)
      for (const unrelated of ['', rule('kv/README'), rule('kv/')]) {
        const policy = [rule('sys/rotate/*'), ...rules, unrelated].join('\n');
        await made('', 'sys/policies/acl/older', { policy });
        const { client_token: token } = await made('', 'auth/token/create', { policies: ['older'] });
        expect([policy, await write('', String(token), `${KEY}/retire`, {})]).toEqual([policy, status]);
      }
  });

  it('warn of an unknown entity', async () => {
    const { text } = await ask('', rootToken, 'update', 'auth/token/revoke-batch', { entity_id: 'ann' });
    expect(text).toContain('no entity has this ID');
  });
});

it('a rotation of the derivation key revokes batch tokens and their leases, also that of its caller', async () => {
  await made('', 'sys/policies/acl/keys', { policy: 'path "sys/*" { capabilities = ["update", "sudo"] }' });
  const service = await client('auth/token/create-orphan', { policies: ['admin'] });
  for (const version of [2, 3]) {
    const batch = await client();
    expect(await batch.state()).toEqual(VALID);
    const { client_token: caller } = await made('', 'auth/token/create', { type: 'batch', policies: ['keys'] });
    const { body } = await ask('', String(caller), 'update', 'sys/rotate/derivation-key');
    expect(body).toMatchObject({ data: { version } });
    expect([await batch.state(), await service.state()]).toEqual([REVOKED, VALID]);
  }
  expect(await write('blue', rootToken, 'sys/rotate/derivation-key')).toBe(400);
});
