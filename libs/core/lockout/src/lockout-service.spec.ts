import { jest } from '@jest/globals';
import type { LoginAttempt, MountEntry, NodeLockout } from '@coffer/core-api';
import { ROOT_NAMESPACE, RequestError } from '@coffer/sdk';
import { InmemBackend, OptimisticTransactor } from '@coffer/storage';
import type { ParsingBackend } from '@coffer/storage';
import { LockoutService } from './lockout-service.ts';

class Store extends InmemBackend implements ParsingBackend {
  getParsed<T>(key: string, parse: (bytes: Uint8Array) => T): T | undefined {
    const bytes = this.get(key);
    return bytes === undefined ? undefined : parse(bytes);
  }
}

const mount = (more: Partial<MountEntry> = {}): MountEntry =>
  ({
    accessor: 'auth_userpass_1',
    type: 'userpass',
    tuning: {},
    namespace: ROOT_NAMESPACE,
    ...more,
  }) as unknown as MountEntry;

function world(ofNode: NodeLockout = {}) {
  const time = { nowMs: 1_700_000_000_000 };
  const clock = {
    nowMs: () => time.nowMs,
    monotonicMs: () => time.nowMs,
    after: () => () => undefined,
    every: () => () => undefined,
  };
  const store = new Store();
  const transactor = new OptimisticTransactor(store, { state: () => ({ role: 'active', epoch: 1, sinceMs: 0 }) });
  const make = (): LockoutService => new LockoutService({ backend: store, transactor, clock, ofNode });
  return { time, lockout: make(), restarted: make, store, transactor };
}

const client = (signal = new AbortController().signal) => ({
  connection: { remoteAddress: '10.0.0.1', remotePort: 1 },
  signal,
});

const begin = (lockout: LockoutService, user = 'ann', on = mount()): Promise<LoginAttempt | undefined> =>
  lockout.begin(on, user, client());

async function fail(lockout: LockoutService, times: number, user = 'ann', on = mount()): Promise<void> {
  for (let attempt = 0; attempt < times; attempt++) await (await begin(lockout, user, on))?.failed();
}

async function isLocked(lockout: LockoutService, on: MountEntry, user: string): Promise<boolean> {
  try {
    (await begin(lockout, user, on))?.givenUp();
    return false;
  } catch (error) {
    if (error instanceof RequestError && error.code === 'permission-denied') return true;
    throw error;
  }
}

const MINUTES_15_MS = 15 * 60_000;

describe('LockoutService', () => {
  it('locks a user out after five failures, for 15 minutes', async () => {
    const { lockout, time } = world();
    await fail(lockout, 4);
    expect(await isLocked(lockout, mount(), 'ann')).toBe(false);
    await fail(lockout, 1);
    expect(await isLocked(lockout, mount(), 'ann')).toBe(true);
    expect(await isLocked(lockout, mount(), 'bob')).toBe(false);
    time.nowMs += MINUTES_15_MS - 1;
    expect(await isLocked(lockout, mount(), 'ann')).toBe(true);
    time.nowMs += 1;
    expect(await isLocked(lockout, mount(), 'ann')).toBe(false);
    expect((await lockout.locked(ROOT_NAMESPACE)).size).toBe(0);
  });

  it('reads the lock once to begin a login', async () => {
    const { lockout, store } = world();
    const read = jest.spyOn(store, 'getParsed');
    await begin(lockout);
    expect(read).toHaveBeenCalledTimes(1);
  });

  it('ends a lock that a clock far ahead has made', async () => {
    const { lockout, time } = world();
    await fail(lockout, 5);
    const untilMs = time.nowMs + MINUTES_15_MS;
    time.nowMs -= 86_400_000;
    expect(await isLocked(lockout, mount(), 'ann')).toBe(false);
    // It does not come back when that time comes.
    time.nowMs = untilMs - 1;
    expect(await isLocked(lockout, mount(), 'ann')).toBe(false);
  });

  it('counts all spellings of a name as one user', async () => {
    const { lockout } = world();
    for (const spelling of ['zoé', 'ZOÉ', 'Zoé', 'zoe\u0301', 'ZOE\u0301']) await fail(lockout, 1, spelling);
    for (const spelling of ['zoé', 'ZoE\u0301'])
      expect([spelling, await isLocked(lockout, mount(), spelling)]).toEqual([spelling, true]);
    // Other users, to auth methods and to policies.
    for (const other of ['zoe', ' zoé', 'ｚoé'])
      expect([other, await isLocked(lockout, mount(), other)]).toEqual([other, false]);
  });

  it('locks users whose names hold half a letter, or are cut within one', async () => {
    const { lockout } = world();
    for (const name of ['\ud800', `${'x'.repeat(63)}${'😀'.repeat(200)}`]) {
      await fail(lockout, 5, name);
      expect(await isLocked(lockout, mount(), name)).toBe(true);
      const [listed = ''] = (await lockout.locked(ROOT_NAMESPACE)).get('auth_userpass_1') ?? [];
      await lockout.unlock(ROOT_NAMESPACE, 'auth_userpass_1', listed);
      expect(await isLocked(lockout, mount(), name)).toBe(false);
    }
  });

  it('keeps no more than so much of a name, and tells long ones apart', async () => {
    const { lockout, store } = world();
    const long = 'x'.repeat(60_000);
    await fail(lockout, 5, `${long}a`);
    expect(await isLocked(lockout, mount(), `${long}A`)).toBe(true);
    expect(await isLocked(lockout, mount(), `${long}b`)).toBe(false);
    for (const key of store.keys({ from: '', to: '~' })) expect(key.length).toBeLessThan(300);
    await lockout.unlock(ROOT_NAMESPACE, 'auth_userpass_1', `${long}a`);
    expect(await isLocked(lockout, mount(), `${long}a`)).toBe(false);
  });

  it('keeps short keys of names whose letters take many bytes, and lists and unlocks them', async () => {
    const { lockout, store } = world();
    for (const letter of ['一', '😀', '%', '\u0001']) {
      const name = letter.repeat(200);
      await fail(lockout, 5, name);
      expect(await isLocked(lockout, mount(), name)).toBe(true);
      expect(await isLocked(lockout, mount(), `${name}${letter}`)).toBe(false);
      for (const key of store.keys({ from: '', to: '~' })) expect(key.length).toBeLessThan(300);
      const [listed = ''] = (await lockout.locked(ROOT_NAMESPACE)).get('auth_userpass_1') ?? [];
      await lockout.unlock(ROOT_NAMESPACE, 'auth_userpass_1', listed);
      expect(await isLocked(lockout, mount(), name)).toBe(false);
    }
  });

  it('counts users of each mount by themselves, whatever names hold', async () => {
    const { lockout } = world();
    await fail(lockout, 5, '../auth_userpass_2/ann');
    expect(await isLocked(lockout, mount({ accessor: 'auth_userpass_2' }), 'ann')).toBe(false);
    expect([...(await lockout.locked(ROOT_NAMESPACE))]).toEqual([['auth_userpass_1', ['../auth_userpass_2/ann']]]);
    expect((await lockout.locked(ROOT_NAMESPACE, 'auth_userpass')).size).toBe(0);
  });

  it('forgets failures after a login, and after a while', async () => {
    const { lockout, time } = world();
    await fail(lockout, 4);
    (await begin(lockout, 'ANN'))?.succeeded();
    await fail(lockout, 4);
    expect(await isLocked(lockout, mount(), 'ann')).toBe(false);
    time.nowMs += MINUTES_15_MS;
    await fail(lockout, 4);
    expect(await isLocked(lockout, mount(), 'ann')).toBe(false);
  });

  it('lets a user in again who is unlocked, by any spelling', async () => {
    const { lockout } = world();
    await fail(lockout, 5);
    expect([...(await lockout.locked(ROOT_NAMESPACE))]).toEqual([['auth_userpass_1', ['ann']]]);
    await lockout.unlock(ROOT_NAMESPACE, 'auth_userpass_1', 'ANN');
    expect(await isLocked(lockout, mount(), 'ann')).toBe(false);
    await fail(lockout, 4);
    expect(await isLocked(lockout, mount(), 'ann')).toBe(false);
  });

  it('has no more guesses of a name under way than may fail before it is locked', async () => {
    const { lockout } = world();
    await fail(lockout, 2);
    const under = await Promise.all([1, 2, 3].map(() => begin(lockout)));
    let begun = 0;
    const waiting = [1, 2, 3, 4].map((number) =>
      begin(lockout, number % 2 ? 'ANN' : 'ann').then((attempt) => {
        begun++;
        return attempt;
      }),
    );
    expect(await isLocked(lockout, mount(), 'bob')).toBe(false);
    for (const attempt of under) {
      expect(begun).toBe(0);
      expect(await attempt?.failed()).toBe(false);
    }
    const outcomes = await Promise.allSettled(waiting);
    expect(outcomes.map((outcome) => outcome.status === 'rejected' && outcome.reason instanceof RequestError)).toEqual([
      true,
      true,
      true,
      true,
    ]);
  });

  it('lets through all who know the password, one after the other', async () => {
    const { lockout } = world();
    await fail(lockout, 4);
    let under = 0;
    let most = 0;
    await Promise.all(
      Array.from({ length: 50 }, async () => {
        const attempt = await begin(lockout);
        most = Math.max(most, ++under);
        await new Promise((resolve) => setImmediate(resolve));
        under--;
        attempt?.succeeded();
      }),
    );
    expect(most).toBe(5);
  });

  it('keeps no place for a client that went away', async () => {
    const { lockout } = world();
    await fail(lockout, 4);
    const first = await begin(lockout);
    const gone = new AbortController();
    const waiting = expect(lockout.begin(mount(), 'ann', client(gone.signal))).rejects.toMatchObject({ status: 504 });
    gone.abort();
    await waiting;
    first?.givenUp();
    first?.givenUp();
    expect(await isLocked(lockout, mount(), 'ann')).toBe(false);
    (await begin(lockout))?.succeeded();
  });

  it('tells right and wrong guesses alike that the name was locked meanwhile', async () => {
    const { lockout, restarted, transactor } = world();
    const [right, wrong] = await Promise.all([begin(lockout), begin(lockout)]);
    await fail(restarted(), 5);
    expect(await transactor.run((tx) => right?.isLocked(tx))).toBe(true);
    expect(await wrong?.failed()).toBe(true);
  });

  it('counts a failure whose lock could not be stored, and locks at the next', async () => {
    const { lockout, store } = world();
    await fail(lockout, 4);
    const last = await begin(lockout);
    const write = jest.spyOn(store, 'write').mockRejectedValueOnce(new Error('no disk'));
    await expect(last?.failed()).rejects.toThrow('no disk');
    write.mockRestore();
    expect(await isLocked(lockout, mount(), 'ann')).toBe(false);
    await fail(lockout, 1);
    expect(await isLocked(lockout, mount(), 'ann')).toBe(true);
  });

  it('keeps no more locks that have ended than one lock takes with it, whatever names are tried', async () => {
    const { lockout, time, store } = world();
    const stored = (): number => store.keys({ from: 'core/login-locks/', to: 'core/login-locks~' }).length;
    for (let user = 0; user < 40; user++) await fail(lockout, 5, `nobody ${String(user)}`);
    expect(stored()).toBe(40);
    time.nowMs += MINUTES_15_MS;
    for (let user = 0; user < 12; user++) await fail(lockout, 5, `else ${String(user)}`);
    expect(stored()).toBe(12);
    expect(await isLocked(lockout, mount(), 'else 0')).toBe(true);
  });

  it.each([
    ['beyond 1,000 in a namespace', 1000, undefined],
    ['on a nearly full disk', 0, { nodeId: 'n1', reserveBytes: 1 << 29, reserveLeft: 0.9 }],
  ])('keeps locks only in memory %s', async (_, storedCount, shortage) => {
    const { lockout, store, transactor, time } = world();
    Object.assign(store, { spaceShortage: () => shortage });
    const until = new TextEncoder().encode(String(time.nowMs + MINUTES_15_MS));
    await transactor.run((tx) => {
      for (let number = 0; number < storedCount; number++) tx.put(`core/login-locks/a/${String(number)}`, until);
    });
    const names = ['ann', 'bob'];
    const locked = () => Promise.all(names.map((name) => isLocked(lockout, mount(), name)));
    for (const name of names) await fail(lockout, 5, name);
    expect(store.keys({ from: 'core/login-locks/', to: 'core/login-locks~' }).length).toBe(storedCount);
    expect(await locked()).toEqual([true, true]);
    expect(await lockout.hasLock(ROOT_NAMESPACE, mount().accessor, 'bob')).toBe(true);
    const listed = async () => (await lockout.locked(ROOT_NAMESPACE, mount().accessor)).get(mount().accessor);
    expect(await listed()).toEqual(names);
    expect((await lockout.locked({ id: 'other', path: 'other/' })).size).toBe(0);
    await lockout.unlock(ROOT_NAMESPACE, mount().accessor, 'bob');
    time.nowMs += MINUTES_15_MS - 1;
    expect(await locked()).toEqual([true, false]);
    time.nowMs += 1;
    expect(await locked()).toEqual([false, false]);
    expect(await listed()).toBeUndefined();
  });

  it('lets others have their turn while it lists many locks', async () => {
    const { lockout, store, transactor, time } = world();
    const until = new TextEncoder().encode(String(time.nowMs + 1000));
    await transactor.run((tx) => {
      for (let number = 0; number < 20_000; number++) tx.put(`core/login-locks/a/${String(number)}`, until);
    });
    const keys = jest.spyOn(store, 'keys');
    let hadTurn = false;
    setImmediate(() => (hadTurn = true));
    expect((await lockout.locked(ROOT_NAMESPACE)).get('a')?.length).toBe(20_000);
    expect(hadTurn).toBe(true);
    expect(keys.mock.calls.filter(([{ limit }]) => limit === undefined)).toEqual([]);
  });

  it('keeps locks over a restart', async () => {
    const { lockout, restarted } = world();
    await fail(lockout, 5);
    expect(await isLocked(restarted(), mount(), 'ann')).toBe(true);
  });

  it.each<[NodeLockout, object | undefined, number | undefined]>([
    [{ byType: { all: { threshold: 2 }, ldap: { threshold: 1 } } }, undefined, 2],
    [{ byType: { all: { threshold: 2 }, userpass: { threshold: 3 } } }, { threshold: 0 }, 3],
    [{ byType: { all: { threshold: 2 }, userpass: { durationSeconds: 9 } } }, undefined, 2],
    [{ byType: { userpass: { threshold: 3 } } }, { threshold: 4 }, 4],
    [{ byType: { all: { disabled: true } } }, { disabled: false }, undefined],
    [{ byType: { all: { disabled: true }, userpass: { disabled: false } } }, undefined, 5],
    [{ disabled: true }, { threshold: 1 }, undefined],
    [{ disabled: false, byType: { all: { disabled: true } } }, { disabled: true }, 5],
  ])('with the settings %j and the tuning %j locks after %s failures', async (ofNode, userLockout, expected) => {
    const { lockout } = world(ofNode);
    const on = mount({ tuning: { userLockout } as unknown as MountEntry['tuning'] });
    let failures = 0;
    for (; failures < 9 && !(await isLocked(lockout, on, 'ann')); failures++) await fail(lockout, 1, 'ann', on);
    expect(failures).toBe(expected ?? 9);
  });

  it('does as the mount is tuned', async () => {
    const { lockout, time } = world();
    const tuned = (userLockout: object): MountEntry =>
      mount({ tuning: { userLockout } as unknown as MountEntry['tuning'] });
    const strict = tuned({ disabled: false, threshold: 2, durationSeconds: 10, counterResetSeconds: 5 });
    await fail(lockout, 1, 'ann', strict);
    time.nowMs += 5000;
    await fail(lockout, 1, 'ann', strict);
    expect(await isLocked(lockout, strict, 'ann')).toBe(false);
    await fail(lockout, 1, 'ann', strict);
    expect(await isLocked(lockout, strict, 'ann')).toBe(true);
    expect(await isLocked(lockout, tuned({ disabled: true }), 'ann')).toBe(false);
    time.nowMs += 10_000;
    expect(await isLocked(lockout, strict, 'ann')).toBe(false);
  });
});

describe('an account with several names', () => {
  async function accountBy(lockout: LockoutService, user: string, on = mount()) {
    const attempt = await begin(lockout, user, on);
    if (!attempt) throw new Error('nobody is locked out');
    attempt.givenUp();
    return attempt.account('uid=ann');
  }
  const guess = async (lockout: LockoutService, names: string): Promise<void> => {
    for (const name of names) (await accountBy(lockout, name)).admits(false);
  };

  it('has five guesses by all of them, also at once, and then none for as long as a lock lasts', async () => {
    const { lockout, time } = world();
    const early = await accountBy(lockout, 'z');
    await guess(lockout, 'abcd');
    expect(early.isBarred()).toBe(false);
    await guess(lockout, 'e');
    expect(early.admits(true)).toBe(false);
    expect((await accountBy(lockout, 'a', mount({ accessor: 'other' }))).isBarred()).toBe(false);
    expect((await lockout.locked(ROOT_NAMESPACE)).size).toBe(0);
    time.nowMs += MINUTES_15_MS - 1;
    await guess(lockout, 'fghij');
    expect(early.isBarred()).toBe(true);
    time.nowMs += 1;
    await guess(lockout, 'k');
    expect(early.admits(true)).toBe(true);
  });

  it('begins anew after a right password, and when one of them is unlocked', async () => {
    const { lockout } = world();
    const account = await accountBy(lockout, 'z');
    await guess(lockout, 'abcd');
    account.admits(true);
    await guess(lockout, 'abcd');
    expect(account.isBarred()).toBe(false);
    await guess(lockout, 'e');
    await lockout.unlock(ROOT_NAMESPACE, mount().accessor, 'B');
    expect(account.isBarred()).toBe(false);
  });
});
