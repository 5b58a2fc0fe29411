import type { MountEntry } from '@coffer/core-api';
import { servedPaths } from '@coffer/core-define-part';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { ManualClock, TestStore, askPaths } from '@coffer/testing';
import { LockoutService } from './lockout-service.ts';
import { lockedUserPaths } from './locked-users.path.ts';

const mount = (accessor: string): MountEntry =>
  ({ accessor, type: 'userpass', tuning: {}, namespace: ROOT_NAMESPACE }) as unknown as MountEntry;

const CLIENT = { connection: { remoteAddress: '10.0.0.1', remotePort: 1 }, signal: new AbortController().signal };

async function world() {
  const store = new TestStore();
  const transactor = store.transactor();
  const lockout = new LockoutService({ backend: store, transactor, clock: new ManualClock() });
  const lock = async (accessor: string, user: string): Promise<void> => {
    for (let count = 0; count < 5; count++) await (await lockout.begin(mount(accessor), user, CLIENT))?.failed();
  };
  await lock('auth_userpass_1', 'bob');
  await lock('auth_userpass_1', 'ann');
  await lock('auth_userpass_2', 'eve');
  return {
    lockout,
    lock,
    ...askPaths(
      servedPaths(lockedUserPaths, () => lockout),
      transactor,
    ),
  };
}

const under = (mounts: readonly unknown[], total: number): unknown => ({
  by_namespace: [{ namespace_id: 'root', namespace_path: '', counts: total, mount_accessors: mounts }],
  total,
});

describe('sys/locked-users', () => {
  it('counts them by mount', async () => {
    const { ask } = await world();
    const answer = (await ask('read', 'locked-users'))?.data;
    expect(answer).toEqual(
      under(
        [
          { mount_accessor: 'auth_userpass_1', counts: 2, alias_identifiers: ['ann', 'bob'] },
          { mount_accessor: 'auth_userpass_2', counts: 1, alias_identifiers: ['eve'] },
        ],
        3,
      ),
    );
  });

  it('tells of one mount, also where nobody is locked out', async () => {
    const { ask } = await world();
    expect((await ask('read', 'locked-users', { mount_accessor: 'auth_userpass_2' }))?.data).toEqual(
      under([{ mount_accessor: 'auth_userpass_2', counts: 1, alias_identifiers: ['eve'] }], 1),
    );
    expect((await ask('read', 'locked-users', { mount_accessor: 'none' }))?.data).toEqual(
      under([{ mount_accessor: 'none', counts: 0, alias_identifiers: null }], 0),
    );
  });

  it('lists no namespace where nobody is locked out', async () => {
    const { ask } = await world();
    for (const user of ['1/unlock/ann', '1/unlock/bob', '2/unlock/eve'])
      await ask('update', `locked-users/auth_userpass_${user}`);
    expect((await ask('read', 'locked-users'))?.data).toEqual({ by_namespace: [], total: 0 });
  });

  it('unlocks one user, in any spelling, and nobody else', async () => {
    const { ask, lockout } = await world();
    expect(await ask('update', 'locked-users/auth_userpass_1/unlock/ANN')).toBeUndefined();
    expect(await lockout.begin(mount('auth_userpass_1'), 'ann', CLIENT)).toBeDefined();
    await expect(lockout.begin(mount('auth_userpass_1'), 'bob', CLIENT)).rejects.toMatchObject({ status: 403 });
    // A user who is not locked out needs no unlocking.
    expect(await ask('update', 'locked-users/none/unlock/nobody')).toBeUndefined();
    expect((await ask('read', 'locked-users'))?.data).toMatchObject({ total: 2 });
  });

  it('unlocks a name with a slash, as directories have them', async () => {
    const { ask, lockout, lock } = await world();
    await lock('auth_ldap_1', 'ann/admin');
    await ask('update', 'locked-users/auth_ldap_1/unlock/ann/admin');
    expect(await lockout.begin(mount('auth_ldap_1'), 'ann/admin', CLIENT)).toBeDefined();
  });

  it('knows no other operations', async () => {
    const { ask } = await world();
    await expect(ask('delete', 'locked-users')).rejects.toMatchObject({ code: 'unsupported-operation' });
    await expect(ask('update', 'locked-users/auth_userpass_1/unlock')).rejects.toMatchObject({
      code: 'unsupported-path',
    });
  });
});
