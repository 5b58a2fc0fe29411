import { servedPaths } from '@coffer/core-define-part';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { askPaths, outcomeOf } from '@coffer/testing';
import { forgetPath, importPath } from './import.path.ts';
import { leaseWorld } from './lease-world.fixture.ts';

const ID = 'database/creds/app/old';
const SENT = { lease_id: ID, token: 's.old', type: 'user', internal: { user: 'ann' }, renewable: true, ttl: '1h' };

function importing(root = true) {
  const made = leaseWorld();
  const paths = servedPaths([importPath, forgetPath], () => made.leases);
  const asker = askPaths(paths, made.transactor, () => made.clock.nowMs());
  const times = { issue_time: new Date(made.clock.nowMs()), expire_time: new Date(made.clock.nowMs() + 3_600_000) };
  const sent = { ...SENT, ...Object.fromEntries(Object.entries(times).map(([name, time]) => [name, time.toJSON()])) };
  const context = { request: { namespace: ROOT_NAMESPACE }, decision: { effect: 'permit', root } } as never;
  const take = (own: object = {}) => outcomeOf(asker.ask('update', 'leases/import', { ...sent, ...own }, context));
  const forget = () => outcomeOf(asker.ask('delete', `leases/import/${ID}`, {}, context));
  return { ...made, take, forget };
}

describe('sys/leases/import', () => {
  it('revokes what another server gave out when its time is over, unless it was renewed here', async () => {
    const { clock, counted, leases, revoked, take } = importing();
    leases.activate();
    expect(await take()).toBeUndefined();
    expect(await take({ internal: { user: 'bob' } })).toBeUndefined();
    expect([...counted]).toEqual([ID]);
    await clock.advance(3_500_000);
    expect((await leases.renew(ROOT_NAMESPACE, ID, 3600)).ttlSeconds).toBe(3600);
    await clock.advance(3_500_000);
    expect(revoked).toEqual([]);
    await clock.advance(200_000);
    expect(revoked).toEqual(['ann']);
    leases.stop();
  });

  it('revokes it with the token that got it', async () => {
    const { clock, leases, revoked, take } = importing();
    leases.activate();
    await take();
    await leases.revokeByToken('salted-s.old');
    await clock.advance(1000);
    expect(revoked).toEqual(['ann']);
    leases.stop();
  });

  it('lets only root delete a lease, which revokes nothing', async () => {
    const { clock, counted, forget, leases, revoked, take } = importing();
    leases.activate();
    await take();
    expect(await forget()).toBeUndefined();
    await clock.advance(7_200_000);
    expect([revoked, [...counted], await leases.get(ROOT_NAMESPACE, ID)]).toEqual([[], [], undefined]);
    expect(await importing(false).forget()).toEqual([400, expect.stringContaining('root token')]);
    leases.stop();
  });

  it('refuses what no engine here can revoke, and all others than root', async () => {
    const refused = (text: string) => [400, expect.stringContaining(text)];
    const { take } = importing();
    expect(await take({ type: 'key' })).toEqual(refused('an engine with secrets of type "key"'));
    expect(await take({ lease_id: 'gone/creds/a/b' })).toEqual(refused('lease_id: expected the path of an engine'));
    expect(await take({ expire_time: undefined })).toEqual(refused('expected issue_time and expire_time'));
    expect(await importing(false).take()).toEqual(refused('only root tokens'));
  });
});
