import { ROOT_NAMESPACE } from '@coffer/sdk';
import { leaseWorld } from './lease-world.fixture.ts';

describe('the lease of a secret', () => {
  it('is not issued to a batch token that has expired', async () => {
    const { grant, clock } = leaseWorld();
    await expect(grant('ann', 60, { tokenType: 'batch', tokenExpiresMs: clock.nowMs() })).rejects.toThrow(
      'the token expires before a lease can be issued',
    );
  });

  it('is not renewed past a lowered max TTL', async () => {
    const { grant, clock, leases, mount } = leaseWorld();
    const { leaseId } = await grant('ann');
    await clock.advance(60_000);
    await leases.renew(ROOT_NAMESPACE, leaseId, 600);
    Object.assign(mount.context.system, { maxLeaseTtlSeconds: () => 30 });
    await expect(leases.renew(ROOT_NAMESPACE, leaseId, 600)).rejects.toThrow('past the max TTL');
  });

  it('is not renewed if its token was revoked before the cut-over of an import', async () => {
    const { grant, leases, mount } = leaseWorld();
    const { leaseId } = await grant('ann');
    Object.assign(mount.entry, { heldFor: 'source' });
    await leases.revokeByToken('abc');
    Object.assign(mount.entry, { heldFor: undefined });
    await expect(leases.renew(ROOT_NAMESPACE, leaseId, 600)).rejects.toThrow('lease expired');
  });

  it.each([
    ['is unavailable', { unavailable: 'the plugin is missing' }, 'the plugin is missing'],
    ['lacks its secret type', { type: { secretTypes: [] } }, 'does not support the secret type'],
  ])('outlasts a revocation while its mount %s', async (_, change, message) => {
    const { grant, leases, mount, revoked, counted } = leaseWorld();
    const { leaseId } = await grant('ann');
    Object.assign(mount, change);
    await expect(leases.revoke(ROOT_NAMESPACE, leaseId, { sync: true })).rejects.toThrow(message);
    expect([revoked, [...counted]]).toEqual([[], [leaseId]]);
  });
});

it('an import does not remove the lease of a token, which would never be revoked', async () => {
  const { leases, transactor, clock } = leaseWorld();
  const times = { issuedMs: clock.nowMs(), expiresMs: clock.nowMs() + 60_000, ttlSeconds: 60, renewable: true };
  const lease = { namespace: ROOT_NAMESPACE, mountAccessor: 'db_1', path: 'login', saltedTokenId: 'abc', ...times };
  await transactor.run((tx) => leases.registerToken(tx, lease, { isRoot: false }));
  const [name = ''] = await leases.list(ROOT_NAMESPACE, 'login/');
  await expect(transactor.run((tx) => leases.forget(tx, ROOT_NAMESPACE, `login/${name}`))).rejects.toThrow(
    'not of a token',
  );
});
