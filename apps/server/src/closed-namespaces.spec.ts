import { ask, attacker, close, made, owner, rootToken } from './tenants.fixture.ts';
import type { Data } from './tenants.fixture.ts';

afterAll(close);

/** The rule asks for one approval of the group `managers`. */
const HELD = `
  path "kv/*" {
    capabilities = ["create", "read", "update"]
    control_group = { factor "managers" { identity { group_names = ["managers"] } } }
  }
  path "sys/control-group/*" { capabilities = ["update"] }`;

async function user(name: string): Promise<Data> {
  await made('blue', `auth/userpass/users/${name}`, { password: 'p', token_policies: 'held' });
  return made('blue', `auth/userpass/login/${name}`, { password: 'p' });
}

const closing = { lock: 'sys/namespaces/api-lock/lock/blue', unlock: 'sys/namespaces/api-lock/unlock/blue' };
/** Does something while nobody may go into the namespace. */
async function whileLocked<T>(work: () => Promise<T>): Promise<T> {
  await made('', closing.lock);
  try {
    return await work();
  } finally {
    await made('', closing.unlock);
  }
}

describe('a locked namespace', () => {
  it('does no request that was approved before', async () => {
    await made('blue', 'sys/policies/acl/held', { policy: HELD });
    const [ann, bob] = [await user('ann'), await user('bob')];
    await made('blue', 'identity/group', { name: 'managers', member_entity_ids: [bob.entity_id] });
    const { text } = await ask('blue', String(ann.client_token), 'update', 'kv/held', { value: 'new' });
    const { wrap_info: info } = JSON.parse(text) as { readonly wrap_info: Data };
    const approval = await ask('blue', String(bob.client_token), 'update', 'sys/control-group/authorize', {
      accessor: info.accessor,
    });
    expect(approval.body.data).toEqual({ approved: true });
    const done = await whileLocked(() => ask('', String(info.token), 'update', 'sys/wrapping/unwrap'));
    expect([done.status, done.text]).toEqual([503, expect.stringContaining('has been locked')]);
    expect((await ask('blue', owner, 'read', 'kv/held')).status).toBe(404);
  });

  it('is not reached by a token of it that asks about itself elsewhere', async () => {
    const [lookedUp, revoked] = await whileLocked(async () => [
      await ask('', owner, 'read', 'auth/token/lookup-self'),
      await ask('red', owner, 'update', 'auth/token/revoke-self'),
    ]);
    expect([lookedUp.status, revoked.status]).toEqual([503, 503]);
    expect((await ask('', owner, 'read', 'auth/token/lookup-self')).status).toBe(200);
  });

  it('is not opened without the key by its own administrator', async () => {
    const open = (data: Data) => ask('blue', owner, 'update', 'sys/namespaces/api-lock/unlock', data);
    const refused = await whileLocked(() => open({}));
    expect([refused.status, refused.text]).toEqual([400, expect.stringContaining('unlock_key is required')]);
    const { unlock_key: key } = await made('', closing.lock);
    expect((await open({ unlock_key: key })).status).toBe(204);
  });

  it('neither gives mounts away nor takes any', async () => {
    await made('', 'sys/mounts/stray', { type: 'kv' });
    const move = (from: string, to: string) => ask('', rootToken, 'update', 'sys/remount', { from, to });
    const moves = await whileLocked(async () => [await move('blue/kv', 'kept'), await move('stray', 'blue/stray')]);
    expect(moves.map(({ status }) => status)).toEqual([503, 503]);
    expect((await ask('blue', owner, 'read', 'sys/mounts/kv')).status).toBe(200);
  });
});

describe('a token from above a lock', () => {
  const createToken = (namespace: string) => made(namespace, 'auth/token/create', { policies: ['default'] });
  const statusOf = async (token: unknown, path: string, data?: Data, namespace = 'blue') =>
    (await ask(namespace, String(token), 'update', path, data)).status;
  const isValid = async ({ client_token: token }: Data) =>
    (await ask('', String(token), 'read', 'auth/token/lookup-self')).status === 200;

  it('revokes tokens, leases, secret IDs and certificates, and disables entities', async () => {
    const tokens = [await createToken('blue'), await createToken('blue'), await user('cy'), await user('di')] as const;
    await made('blue', 'auth/approle/role/r', { role_id: 'r' });
    const { secret_id } = await made('blue', 'auth/approle/role/r/secret-id');
    await made('blue', 'sys/mounts/pki', { type: 'pki' });
    await made('blue', 'pki/root/generate/internal', { common_name: 'ca', key_type: 'ec' });
    await made('blue', 'pki/roles/r', { allow_any_name: true, key_type: 'ec', ttl: '30m' });
    const { serial_number } = await made('blue', 'pki/issue/r', { common_name: 'leaf' });
    expect(await Promise.all(tokens.map(isValid))).not.toContain(false);
    await whileLocked(async () => {
      await made('', 'auth/token/revoke', { token: tokens[0].client_token });
      await made('blue', 'auth/token/revoke-accessor', { accessor: tokens[1].accessor });
      await made('blue', 'sys/leases/revoke-prefix/auth/userpass/login/cy');
      await made('blue', `identity/entity/id/${String(tokens[3].entity_id)}`, { disabled: true });
      await made('blue', 'auth/approle/role/r/secret-id/destroy', { secret_id });
      await made('blue', 'pki/revoke', { serial_number });
    });
    expect(await Promise.all(tokens.map(isValid))).not.toContain(true);
    expect(await statusOf('', 'auth/approle/login', { role_id: 'r', secret_id })).toBe(400);
    expect((await made('blue', 'pki/certs/revoked/', {}, 'list')).keys).toEqual([serial_number]);
  });

  it('grants nothing and reads nothing', async () => {
    const entity = `identity/entity/id/${String((await user('ed')).entity_id)}`;
    const statuses = await whileLocked(async () => [
      await statusOf(rootToken, entity, { disabled: false }),
      await statusOf(rootToken, entity, { disabled: true, policies: ['admin'] }),
      await statusOf(rootToken, 'auth/token/create'),
      await statusOf(rootToken, 'auth/userpass/users/ed/password', { password: 'q' }),
      (await ask('blue', rootToken, 'read', entity, { disabled: 'true' })).status,
      (await ask('blue', rootToken, 'read', 'kv/held')).status,
    ]);
    expect(statuses).toEqual(Array(6).fill(503));
  });

  it('needs its policies, and no other token passes', async () => {
    await made('blue', 'sys/namespaces/inner');
    const [target, weak] = [await createToken('blue/inner'), await createToken('')];
    const revoke = (token: unknown) =>
      statusOf(token, 'auth/token/revoke-accessor', { accessor: target.accessor }, 'blue/inner');
    const callers = [weak.client_token, owner, attacker, target.client_token, 'hvs.unknown', ''];
    expect(await whileLocked(() => Promise.all(callers.map(revoke)))).toEqual([403, 503, 503, 503, 503, 503]);
    expect(await isValid(target)).toBe(true);
    await made('blue', 'sys/namespaces/api-lock/lock/inner');
    expect(await revoke(owner)).toBe(204);
  });
});
