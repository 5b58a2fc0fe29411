import { ROOT_NAMESPACE } from '@coffer/sdk';
import { TestStore, settled } from '@coffer/testing';
import { SHOP, leaseWorld as world } from './lease-world.fixture.ts';

const HOUR_MS = 3_600_000;

describe('leases whose secrets cannot be revoked', () => {
  it('are tried again with growing waits while they cannot be revoked', async () => {
    const { clock, leases, grant, revoked, faults } = world();
    leases.activate();
    faults.revoke = 2;
    await grant('ann');
    await clock.advance(HOUR_MS + 1000 + 3999);
    expect(revoked).toEqual([]);
    await clock.advance(1);
    expect(revoked).toEqual(['ann']);
  });

  it('are settled within ten seconds when a service is back that was away for some', async () => {
    for (const awayMs of [500, 1500, 4900, 5100, 14_900]) {
      const { clock, leases, grant, revoked, faults } = world();
      leases.activate();
      faults.revoke = Number.POSITIVE_INFINITY;
      await grant('ann');
      await clock.advance(HOUR_MS + awayMs);
      faults.revoke = 0;
      await clock.advance(10_000);
      expect([awayMs, revoked]).toEqual([awayMs, ['ann']]);
    }
  });

  it.each([16_000, 80_000, 310_000, 2 * HOUR_MS])('are all settled within ten seconds after %d ms', async (awayMs) => {
    const { clock, leases, grant, revoked, faults } = world();
    leases.activate();
    faults.isAway = true;
    await grant('lives', 86_400);
    await grant('soon', 100 + awayMs / 1000);
    for (const user of ['ann', 'ben', 'cy']) await grant(user, 60);
    await clock.advance(60_000 + awayMs);
    faults.isAway = false;
    await clock.advance(10_000);
    expect(revoked.toSorted()).toEqual(['ann', 'ben', 'cy']);
    expect(await leases.count(ROOT_NAMESPACE, 'all')).toBe(2);
  });

  it.each([20_000, 2 * HOUR_MS])('are settled as soon by a node that took the lead after %d ms', async (awayMs) => {
    const former = world();
    former.leases.activate();
    former.faults.isAway = true;
    for (const user of ['ann', 'ben']) await former.grant(user, 60);
    await former.grant('cy', 60, { role: 'other', namespace: SHOP });
    await former.clock.advance(60_000 + awayMs);
    former.leases.stop();
    const { clock, leases, revoked, faults, store } = world(former.store);
    await clock.advance(60_000 + awayMs);
    faults.isAway = true;
    leases.activate();
    await clock.advance(12_000);
    faults.isAway = false;
    await clock.advance(10_000);
    expect(revoked.toSorted()).toEqual(['ann', 'ben', 'cy']);
    expect(await store.list('sys/expire/')).toEqual([]);
  });

  it('have a service that is away asked for one of them in five seconds, by the active node alone', async () => {
    const { clock, leases, grant, faults } = world();
    leases.activate();
    faults.isAway = true;
    for (let n = 0; n < 20; n++) await grant(`user-${String(n)}`, 60);
    await clock.advance(600_000);
    expect(await leases.irrevocable(100)).toHaveLength(20);
    faults.unanswered = 0;
    await clock.advance(60_000);
    expect(faults.unanswered).toBe(12);
    leases.deactivate();
    await clock.advance(60_000);
    expect(faults.unanswered).toBe(12);
  });

  it('are irrevocable after six attempts, until someone asks again', async () => {
    const { clock, leases, grant, revoked, faults } = world();
    leases.activate();
    faults.revoke = 6;
    const { leaseId } = await grant('ann', 60);
    await clock.advance(HOUR_MS);
    expect(faults.revoke).toBe(0);
    expect(revoked).toEqual([]);
    const [stuck] = await leases.irrevocable(10);
    expect(stuck).toMatchObject({ id: leaseId, revokeError: 'the database is down', revokeAttempts: 6 });
    await leases.revoke(ROOT_NAMESPACE, leaseId, { sync: true });
    expect(revoked).toEqual(['ann']);
    expect(await leases.irrevocable(10)).toEqual([]);
  });

  it.each([true, false])(
    'that are irrevocable stay listed while they are asked for in vain, sync: %s',
    async (sync) => {
      const { clock, leases, grant, revoked, faults } = world();
      leases.activate();
      faults.revoke = 7;
      const { leaseId } = await grant('ann', 60);
      await clock.advance(HOUR_MS);
      const asked = leases.revoke(ROOT_NAMESPACE, leaseId, { sync });
      await (sync ? expect(asked).rejects.toThrow('the database is down') : asked);
      await clock.advance(500);
      expect(await leases.irrevocable(10)).toMatchObject([{ id: leaseId, revokeError: 'the database is down' }]);
      await clock.advance(5000);
      expect(revoked).toEqual(['ann']);
      expect(await leases.irrevocable(10)).toEqual([]);
    },
  );

  it('that are irrevocable are shown with those of namespaces below, where that is wanted', async () => {
    const { clock, leases, grant, faults } = world();
    leases.activate();
    faults.revoke = Number.POSITIVE_INFINITY;
    await grant('ann', 60);
    await grant('bob', 60, { namespace: SHOP });
    await clock.advance(HOUR_MS);
    const namespacesOf = async (limit: number, isDeep: boolean) =>
      (await leases.irrevocable(limit, ROOT_NAMESPACE, isDeep)).map(({ namespace }) => namespace.path);
    expect(await namespacesOf(10, false)).toEqual(['']);
    expect(await namespacesOf(10, true)).toEqual(['', 'shop/']);
    expect(await namespacesOf(1, true)).toEqual(['']);
  });

  it.each([
    [48 * 3600, 0],
    [undefined, 1],
  ])('that are irrevocable are removed %s seconds after their expiry', async (seconds, left) => {
    const { clock, leases, grant, faults } = world(undefined, seconds);
    leases.activate();
    faults.revoke = Number.POSITIVE_INFINITY;
    const { leaseId } = await grant('ann', 60);
    await clock.advance(48 * HOUR_MS);
    expect(await leases.irrevocable(10)).toHaveLength(1);
    await clock.advance(2 * HOUR_MS);
    expect(await leases.count(ROOT_NAMESPACE, 'all')).toBe(left);
    const warning = left ? undefined : (expect.stringContaining('may still be valid') as unknown);
    expect(await leases.revocationWarning(ROOT_NAMESPACE, leaseId)).toEqual(warning);
  });

  it('that are irrevocable are tried again each hour', async () => {
    const { clock, leases, grant, revoked, faults } = world();
    leases.activate();
    faults.revoke = 8;
    await grant('ann', 60);
    await clock.advance(2 * HOUR_MS);
    expect(await leases.irrevocable(10)).toMatchObject([{ revokeAttempts: 7 }]);
    await clock.advance(2 * HOUR_MS);
    expect(revoked).toEqual(['ann']);
    expect(await leases.irrevocable(10)).toEqual([]);
  });

  it('that are irrevocable go as soon as another one of their role could be revoked', async () => {
    const { clock, leases, grant, revoked, faults } = world();
    leases.activate();
    faults.revoke = Number.POSITIVE_INFINITY;
    await grant('ann', 60);
    await grant('ben', 1200);
    await clock.advance(900_000);
    expect(await leases.irrevocable(10)).toHaveLength(1);
    faults.revoke = 0;
    await clock.advance(301_000);
    expect(revoked).toEqual(['ben', 'ann']);
  });

  it('that could not be revoked at once are revoked soon', async () => {
    const { clock, leases, grant, revoked, faults } = world();
    leases.activate();
    faults.revoke = 1;
    const { leaseId } = await grant('ann');
    await expect(leases.revoke(ROOT_NAMESPACE, leaseId, { sync: true })).rejects.toThrow('the database is down');
    await clock.advance(1000);
    expect(revoked).toEqual(['ann']);
    expect(await leases.count(ROOT_NAMESPACE, 'all')).toBe(0);
  });

  it('that could not be revoked at once are good for nothing, and live no longer by a renewal', async () => {
    const { clock, leases, grant, revoked, faults } = world();
    leases.activate();
    faults.revoke = 2;
    const { leaseId } = await grant('ann');
    await grant('bob');
    await expect(leases.revoke(ROOT_NAMESPACE, leaseId, { sync: true })).rejects.toThrow('the database is down');
    await expect(leases.revokePrefix(ROOT_NAMESPACE, 'database', { sync: true, force: false })).rejects.toThrow(
      'the database is down',
    );
    for (const id of await leases.list(ROOT_NAMESPACE, 'database/creds/r'))
      await expect(leases.renew(ROOT_NAMESPACE, `database/creds/r/${id}`, 3600)).rejects.toThrow('lease expired');
    await clock.advance(10_000);
    expect(revoked.toSorted()).toEqual(['ann', 'bob']);
  });

  it('that a node was revoking when it was lost are revoked by the next one', async () => {
    const store = new TestStore();
    const lost = world(store);
    lost.faults.hanging = true;
    const { leaseId } = await lost.grant('stuck');
    await lost.grant('stuck-too');
    void lost.leases.revoke(ROOT_NAMESPACE, leaseId, { sync: true });
    void lost.leases.revokePrefix(ROOT_NAMESPACE, 'database', { sync: true, force: false });
    await settled();
    const next = world(store);
    next.leases.activate();
    await next.clock.advance(5100);
    expect(next.revoked.toSorted()).toEqual(['stuck', 'stuck-too']);
  });

  it('that hang hold up no lease of other mounts, and none of tokens', async () => {
    const { clock, leases, grant, revoked, faults, transactor, endedTokens } = world();
    leases.activate();
    faults.hanging = true;
    for (let n = 0; n < 200; n++) await grant(`stuck-${String(n)}`, 60);
    await grant('ann', 61, { other: true });
    await transactor.run((tx) =>
      leases.registerToken(
        tx,
        {
          namespace: ROOT_NAMESPACE,
          mountAccessor: '',
          path: 'auth/token/create',
          saltedTokenId: 'f00',
          expiresMs: clock.nowMs() + 61_000,
          issuedMs: clock.nowMs(),
          renewable: true,
          ttlSeconds: 61,
        },
        {},
      ),
    );
    await clock.advance(61_000);
    expect(revoked).toEqual(['ann']);
    expect(endedTokens).toEqual(['f00']);
    // Each is given up after a minute and tried again later; those that wait get their turn.
    faults.hanging = false;
    await clock.advance(HOUR_MS);
    expect(new Set(revoked).size).toBe(201);
    expect(await leases.count(ROOT_NAMESPACE, 'all')).toBe(0);
  });

  it('that hang hold up none of other roles of their mount', async () => {
    const { clock, leases, grant, revoked, faults } = world();
    leases.activate();
    faults.hanging = true;
    for (let n = 0; n < 20; n++) await grant(`stuck-${String(n)}`, 60);
    await grant('ann', 61, { role: 'other' });
    await clock.advance(61_000);
    expect(revoked).toEqual(['ann']);
  });

  it('that hang are irrevocable in the end, and say why', async () => {
    const { clock, leases, grant, faults } = world();
    leases.activate();
    faults.hanging = true;
    const { leaseId } = await grant('stuck', 60);
    await clock.advance(HOUR_MS);
    expect(await leases.irrevocable(10)).toMatchObject([
      { id: leaseId, revokeError: 'revoke took longer than 60 s', revokeAttempts: 6 },
    ]);
  });

  it('are dropped by force though the engine refuses', async () => {
    const { leases, grant, faults } = world();
    const { leaseId } = await grant('ann');
    faults.revoke = 9;
    await expect(leases.revoke(ROOT_NAMESPACE, leaseId, { sync: true })).rejects.toThrow('the database is down');
    await leases.revokePrefix(ROOT_NAMESPACE, 'database/creds', { sync: true, force: true });
    expect(await leases.get(ROOT_NAMESPACE, leaseId)).toBeUndefined();
  });
});

describe('the leases of a marked token', () => {
  it('end with their sessions, also a late one, after a failure and on the next active node', async () => {
    const first = world();
    await first.grant('early');
    await first.leases.markLeasesOfToken({ saltedId: 'abc', type: 'service' });
    await first.grant('late');
    await first.leases.revokeByToken('abc');
    first.leases.stop();
    const { leases, faults, clock, revoked } = world(first.store);
    faults.revoke = 2;
    leases.activate();
    await clock.advance(10_000);
    expect(revoked.sort()).toEqual(['early with sessions', 'late with sessions']);
  });
});
