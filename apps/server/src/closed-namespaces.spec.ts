import { ask, close, made, owner, rootToken } from './tenants.fixture.ts';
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
