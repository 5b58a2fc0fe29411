import { leaseWorld } from './lease-world.fixture.ts';

it('counts expired leases while revocation is paused, and neither revoked nor failing ones', async () => {
  const { store, clock, leases, grant, faults, revoked } = leaseWorld();
  const expired = leases.countExpired(({ path }) => Promise.resolve([path]));
  store.subscribe((batch) => expired.applied(batch));
  const countAfter = async (ms: number): Promise<number> => {
    await clock.advance(ms);
    await expired.refresh();
    return expired.of('database/creds/r');
  };
  for (const seconds of [10, 20, 3600]) await grant(String(seconds), seconds);
  expect([await countAfter(0), await countAfter(15_000), await countAfter(15_000)]).toEqual([0, 1, 2]);
  faults.revoke = 1;
  leases.activate();
  await clock.advance(500);
  leases.deactivate();
  expect([revoked.length, await countAfter(5000)]).toEqual([1, 0]);
});
