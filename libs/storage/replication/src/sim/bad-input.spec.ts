import { awaitsConfirmation, unconfirmedOf } from '../confirmation.ts';
import { decodeActivationToken, encodeActivationToken } from '../activation-token.ts';
import type { Invitation } from '../activation-token.ts';
import { activated } from '../enrollment.ts';
import { LOST_WRITES_KEY, enabledSite } from '../records.ts';
import { copiedOf, decode } from './sim-cluster.fixture.ts';
import type { SimCluster } from './sim-cluster.fixture.ts';
import { SimWorld } from './sim-world.fixture.ts';

let world: SimWorld;
let [a, b, c] = [] as unknown as [SimCluster, SimCluster, SimCluster];

beforeEach(async () => {
  world = new SimWorld(1);
  [a, b, c] = world.clusters;
  await world.link([b]);
  await world.clock.advance(3000);
});
afterEach(() => expect(world.violations).toEqual([]));

const enable = (cluster: SimCluster, invitation: Invitation): Promise<void> =>
  world.operate(cluster, (site) => site.enableSecondary(invitation, undefined));

async function write(cluster: SimCluster, count: number): Promise<void> {
  for (let at = 0; at < count; at++) await world.clock.finish(cluster.write({ [`kv/${String(at % 5)}`]: String(at) }));
}

describe('an activation', () => {
  it.each([
    [{ format: 3 }, /supports only formats up to 3/],
    [{ entryBytesMax: 1000 }, /max_entry_size is 1000/],
  ])('is rejected for a secondary with %j, which does not use the token up', async (less, text) => {
    const [invitation, { capacity }] = [await world.invite(a, 'c'), c];
    c.capacity = { ...capacity, ...less };
    await expect(enable(c, invitation)).rejects.toThrow(text);
    expect(c.records.site).toBeUndefined();
    c.capacity = capacity;
    await enable(c, invitation);
  });

  it('is rejected for a wrong clock, and for a token that another cluster has used', async () => {
    const invitation = await world.invite(a, 'c');
    const nowMs = world.clock.nowMs();
    const request = { ...c.capacity, clusterAddresses: [], apiAddress: '', clusterId: 'd', certificate: 'd', nowMs };
    const activate = (more: object): unknown =>
      activated(a.records, invitation.identity.certificate, { ...request, hasCopy: false, ...more }, nowMs);
    expect(() => activate({ nowMs: nowMs - 3_600_000 })).toThrow(/clocks of the two clusters differ by 3600 s/);
    await enable(c, invitation);
    expect(() => activate({})).toThrow(/has been used/);
  });

  it('is rejected, like its token, until a secondary that is down is connected or revoked', async () => {
    const invitation = await world.invite(a, 'c');
    world.isolated.add(b);
    await world.clock.advance(7000);
    const text = /the secondary "b" is not connected.*reconnect or revoke it first/;
    await expect(world.invite(a, 'd')).rejects.toThrow(text);
    await expect(enable(c, invitation)).rejects.toThrow(text);
    await world.operate(a, (site) => site.revoke('b'));
    await enable(c, invitation);
  });

  it('is rejected while a secondary that has just failed still counts as connected, and changes nothing', async () => {
    const invitation = await world.invite(a, 'c');
    const before = a.records.set;
    world.isolated.add(b);
    expect(a.site?.shipper.acknowledgements.isConnected('b')).toBe(true);
    await expect(enable(c, invitation)).rejects.toThrow(/the secondary "b" has not acknowledged the new site/);
    expect([c.records.site, a.records.set]).toEqual([undefined, before]);
    world.isolated.clear();
    await world.connected(a);
    await enable(c, invitation);
    expect(b.records.set?.sites.map(({ id }) => id)).toContain('c');
  });

  it('leaves a secondary its former id when another one does not acknowledge the new id', async () => {
    await enable(c, await world.invite(a, 'c'));
    await world.clock.advance(3000);
    const invitation = await world.invite(a, 'again');
    world.isolated.add(b);
    await expect(world.operate(c, (site) => site.updatePrimary({ kind: 'token', invitation }))).rejects.toThrow(
      /"b" has not acknowledged/,
    );
    await write(a, 1);
    await world.clock.advance(3000);
    expect([enabledSite(c.records)?.id, copiedOf(c.state)]).toEqual(['c', copiedOf(a.state)]);
  });

  it('takes a disconnected secondary back under a new id, and no other cluster in its place', async () => {
    await world.operate(b, (site) => site.updatePrimary({ kind: 'forget' }));
    await world.clock.advance(7000);
    const invitation = await world.invite(a, 'again');
    await expect(enable(c, invitation)).rejects.toThrow(/the secondary "b" is not connected/);
    await world.operate(b, (site) => site.updatePrimary({ kind: 'token', invitation }));
    await write(a, 1);
    await world.clock.advance(3000);
    expect([enabledSite(b.records)?.id, copiedOf(b.state)]).toEqual(['again', copiedOf(a.state)]);
  });

  it('does not wait for the primary that a disaster took, which is still fenced and enrolled again', async () => {
    world.isolated.add(a);
    await world.clock.advance(3000);
    await world.operate(b, (site) => site.promote(false, undefined));
    await enable(c, await world.invite(b, 'c'));
    world.isolated.clear();
    await world.clock.advance(5000);
    expect(enabledSite(a.records)?.formerPrimary).toBe('fenced');
    const invitation = await world.invite(b, 'a');
    await world.operate(a, (site) => site.updatePrimary({ kind: 'token', invitation }));
    await world.clock.advance(3000);
    expect(copiedOf(a.state)).toBe(copiedOf(b.state));
  });

  it('gives the holder of a token no data', async () => {
    const { identity } = await world.invite(a, 'c');
    const calls = a.site?.callsOf(identity.certificate);
    await expect(calls?.keys({ timelineId: '', wal: 0 }, new AbortController().signal)).rejects.toThrow(
      /does not know this site/,
    );
  });

  it.each(['', 'a.b.c', 'a.bnVsbA.', `a.${btoa('{"type":"coffer-dr-activation","invitation":{"id":1}}')}.`])(
    'takes no token %j',
    (token) => expect(() => decodeActivationToken(token, undefined)).toThrow(/^token: expected an activation token/),
  );

  it('has its token read back as it was written', async () => {
    const invitation = await world.invite(a, 'c');
    expect(decodeActivationToken(encodeActivationToken(invitation, 0), undefined)).toEqual(invitation);
  });
});

describe('a primary', () => {
  it('names the primary that it replaced until that is fenced', async () => {
    const unfenced = (cluster: SimCluster): Promise<unknown> =>
      world.operate(cluster, (site) => site.unfencedPrimary());
    expect(await unfenced(a)).toBeUndefined();
    world.isolated.add(a);
    await world.clock.advance(3000);
    await world.operate(b, (site) => site.promote(false, undefined));
    expect(await unfenced(b)).toBe(enabledSite(a.records)?.id);
    world.isolated.clear();
    expect([await unfenced(b), enabledSite(a.records)?.formerPrimary]).toEqual([undefined, 'fenced']);
  });

  it('tells whether a revocation found a site or an unused token', async () => {
    await world.invite(a, 'c');
    const found = [];
    for (const id of ['unknown', 'b', 'b', 'c', 'c']) found.push(await world.operate(a, (site) => site.revoke(id)));
    expect(found).toEqual([false, true, false, true, false]);
  });
});

describe('a secondary', () => {
  it.each([7_200_000, -7_200_000])('needs force after a restart if its clock was off by %d ms', async (skewMs) => {
    b.skewMs = skewMs;
    await world.clock.advance(3000);
    world.isolated.add(a);
    b.crash();
    await expect(world.operate(b, (site) => site.promote(false, undefined))).rejects.toThrow(/clock.*force=true/);
    await world.operate(b, (site) => site.promote(true, undefined));
    expect(b.records.site?.mode).toBe('primary');
  });

  it('writes once when its clock goes wrong, and once when it is right again', async () => {
    const { index } = b;
    b.skewMs = 7_200_000;
    await world.clock.advance(10_000);
    expect(b.index).toBe(index + 1);
    b.skewMs = 0;
    await world.clock.advance(10_000);
    expect(b.index).toBe(index + 2);
    world.isolated.add(a);
    b.crash();
    await world.operate(b, (site) => site.promote(false, undefined));
  });

  it('keeps its copy and says why while its disk is too full for a snapshot', async () => {
    const before = copiedOf(b.state);
    b.isDiskFull = true;
    world.isolated.add(b);
    await world.clock.advance(2000);
    await write(a, 100);
    world.isolated.clear();
    await world.clock.advance(3000);
    expect([b.site?.replica?.error, copiedOf(b.state)]).toEqual(['the disk is full', before]);
    b.isDiskFull = false;
    await world.clock.advance(10_000);
    expect(copiedOf(b.state)).toBe(copiedOf(a.state));
  });

  it('keeps its copy when the disks of the primary go back, however much that writes afterwards', async () => {
    const rollBack = a.image();
    await write(a, 5);
    await world.clock.advance(1000);
    const before = copiedOf(b.state);
    world.isolated.add(b);
    rollBack();
    await world.clock.advance(5000);
    await write(a, 100);
    world.isolated.clear();
    await world.clock.advance(5000);
    expect([b.site?.replica?.phase, copiedOf(b.state)]).toEqual(['diverged', before]);
  });

  it("keeps its copy when the primary's disks lose a single write, whose place the next leader takes", async () => {
    const rollBack = a.image();
    await write(a, 1);
    await world.clock.advance(1000);
    rollBack();
    await world.clock.advance(5000);
    expect([b.site?.replica?.phase, b.state.has('kv/0')]).toEqual(['diverged', true]);
  });

  it('finds a damaged copy by its hash, is not promoted with it, and is mended by a snapshot', async () => {
    await write(a, 5);
    await world.clock.advance(1000);
    b.state.delete('kv/1');
    expect(await world.operate(b, async (site) => site.replica?.verify(10_000))).toMatchObject({ isEqual: false });
    expect(a.site?.shipper.verifications.get('b')?.isEqual).toBe(false);
    await expect(world.operate(b, (site) => site.promote(false, undefined))).rejects.toThrow(/the copy differs/);
    await world.operate(b, (site) => site.resync());
    await world.clock.advance(3000);
    expect([b.site?.replica?.verification?.isEqual, copiedOf(b.state)]).toEqual([true, copiedOf(a.state)]);
    // The simulation has seen the damage, too.
    world.violations.length = 0;
  });
});

describe('of two secondaries, the one that is behind', () => {
  const promote = (cluster: SimCluster, force = false): Promise<unknown> =>
    world.operate(cluster, (site) => site.promote(force, undefined));

  beforeEach(async () => {
    await enable(c, await world.invite(a, 'c'));
    await world.clock.advance(3000);
    world.isolated.add(b);
    await world.clock.advance(2000);
    // The newer copy has a timeline that the other lacks.
    a.crash();
    await world.clock.advance(3000);
    await write(a, 3);
    await world.clock.advance(1000);
    world.isolated.add(a).delete(b);
    await world.clock.advance(3000);
  });

  it('is not promoted, and names the other, which is', async () => {
    await expect(promote(b)).rejects.toThrow(/the site "c" has a newer copy/);
    await promote(c);
    await world.clock.advance(5000);
    expect([b.state.has('kv/2'), copiedOf(b.state)]).toEqual([true, copiedOf(c.state)]);
  });

  it.each([
    ['with force', true],
    ['when the other is unreachable', false],
  ])('is promoted %s', async (_, force) => {
    if (!force) world.isolated.add(c);
    await promote(b, force);
    expect(b.records.site?.mode).toBe('primary');
  });
});

describe('a primary that was down', () => {
  const restart = (): Promise<void> => {
    world.down.add(a);
    return world.clock.finish(a.elect(true));
  };

  it('is fenced before it takes a write, and reports what was lost', async () => {
    world.isolated.add(a);
    await world.clock.advance(2000);
    await write(a, 3);
    world.down.add(a);
    a.crash();
    await world.operate(b, (site) => site.promote(false, undefined));
    world.isolated.clear();
    await restart();
    expect([a.allowsWrites, enabledSite(a.records)?.formerPrimary]).toEqual([false, 'fenced']);
    await world.operate(a, (site) => site.updatePrimary({ kind: 'known' }));
    await world.clock.advance(3000);
    expect(decode(a.state.get(LOST_WRITES_KEY))).toMatchObject({
      isLogComplete: true,
      isPromotion: true,
      written: ['kv/0', 'kv/1', 'kv/2'],
    });
    expect(a.backups[0]?.has('kv/2')).toBe(true);
  });

  it('waits for a required confirmation beyond the pause and an election', async () => {
    await world.operate(a, (site) => site.configure({ requireConfirmation: 'startup' }));
    world.isolated.add(b);
    await restart();
    await world.clock.advance(16 * 60_000);
    await world.clock.finish(a.elect(false));
    expect([awaitsConfirmation(a.records), enabledSite(a.records)?.pausedUntilMs]).toEqual([true, expect.any(Number)]);
    world.isolated.clear();
    await world.clock.advance(10_000);
    expect([unconfirmedOf(a.records), enabledSite(a.records)?.pausedUntilMs]).toEqual([undefined, undefined]);
  });

  it.each([
    ['its secondary answers', 5000, true],
    ['15 minutes have passed', 15 * 60_000, false],
  ])('holds background work back until %s', async (_, waitMs, heals) => {
    world.isolated.add(b);
    await restart();
    await world.clock.advance(10_000);
    expect([a.isWritable, enabledSite(a.records)?.pausedUntilMs]).toEqual([true, expect.any(Number)]);
    if (heals) world.isolated.clear();
    await world.clock.advance(waitMs);
    expect(enabledSite(a.records)?.pausedUntilMs).toBeUndefined();
  });
});
