import { jest } from '@jest/globals';
import { Readable } from 'node:stream';
import { activated } from '../enrollment.ts';
import { currentTimeline } from '../history.ts';
import { LOST_WRITES_KEY, enabledSite } from '../records.ts';
import { asPrimary } from '../site-context.ts';
import type { Site } from '../site.ts';
import { encode } from './sim-cluster.fixture.ts';
import type { SimCluster } from './sim-cluster.fixture.ts';
import { SimWorld } from './sim-world.fixture.ts';

const { signal } = new AbortController();
let world: SimWorld;
let [a, b, c] = [] as unknown as [SimCluster, SimCluster, SimCluster];

beforeEach(async () => {
  world = new SimWorld(1);
  [a, b, c] = world.clusters;
  await world.link([b]);
  await world.clock.advance(3000);
});
afterEach(() => expect(world.violations).toEqual([]));

const infoOf = ({ capacity, name }: SimCluster) => ({
  ...capacity,
  clusterAddresses: [name],
  apiAddress: name,
  nowMs: world.clock.nowMs(),
});

describe('a primary', () => {
  it('does not revoke itself', async () => {
    const { id } = asPrimary(a.records).site;
    await expect(world.operate(a, (site) => site.revoke(id))).rejects.toThrow('not the primary itself');
  });

  it('is not enabled as a secondary of another primary', async () => {
    await world.operate(c, (site) => site.enablePrimary(undefined));
    const invitation = await world.invite(c, 'a');
    await expect(world.operate(a, (site) => site.enableSecondary(invitation, undefined))).rejects.toThrow(
      'already a DR primary',
    );
  });

  it('admits no secondary with its own cluster ID', async () => {
    const { certificate } = (await world.invite(a, 'c')).identity;
    const activate = (clusterId: string) => () =>
      activated(
        a.records,
        certificate,
        { ...infoOf(c), clusterId, certificate: 'new', hasCopy: false },
        world.clock.nowMs(),
      );
    expect(activate('a')).toThrow('cannot be its own secondary');
    expect(activate('c')).not.toThrow();
  });

  it('admits no secondary after its demotion', async () => {
    const invitation = await world.invite(a, 'c');
    await world.operate(a, (site) => site.demote(0));
    await expect(world.operate(c, (site) => site.enableSecondary(invitation, undefined))).rejects.toThrow(
      'the other cluster is not a DR primary',
    );
  });

  it('has at most 16 sites and unused activation tokens', async () => {
    for (let count = 2; count < 16; count++) await world.invite(a, `site-${String(count)}`);
    await expect(world.invite(a, 'c')).rejects.toThrow('at most 16 sites');
  });

  it('serves no request that a DR secondary forwards', async () => {
    const call = { kind: 'kv/forwarded', payload: new Uint8Array() };
    await expect(world.operate(a, (site) => site.shipper.forward('b', call, signal))).rejects.toThrow(
      'not a performance secondary',
    );
    expect(a.state.has(call.kind)).toBe(false);
  });

  it('sends its keys only for a position in its history', async () => {
    const wal = b.records.position?.wal ?? 0;
    const keys = (timelineId: string) => world.operate(a, (site) => site.shipper.keys({ timelineId, wal }));
    await expect(keys('other')).rejects.toThrow('the history of the primary has changed');
    expect(await keys(currentTimeline(asPrimary(a.records).set.history).id)).toMatchObject({
      keyring: a.keyring.join(' '),
    });
  });

  it('sends no snapshot if its timeline changes while it takes one', async () => {
    const site = a.site as Site;
    const snapshot = await site.context.store.snapshot();
    jest.spyOn(site.context.store, 'snapshot').mockImplementationOnce(async () => {
      await site.demote(0);
      await site.promote(true, undefined);
      return snapshot;
    });
    await expect(world.clock.finish(site.shipper.snapshot('b', infoOf(b), signal))).rejects.toThrow(
      'the role of the other cluster has changed',
    );
  });
});

describe('a secondary', () => {
  it('is not enabled as a primary', async () => {
    await expect(world.operate(b, (site) => site.enablePrimary(undefined))).rejects.toThrow(
      'promote or disable it first',
    );
    expect(b.allowsWrites).toBe(false);
  });

  it('accepts new addresses only if its primary responds there', async () => {
    const update = (address: string) =>
      world.operate(b, (site) => site.updatePrimary({ kind: 'addresses', clusterAddresses: [address] }));
    await expect(update('c')).rejects.toThrow('no primary of this replication set responds there');
    await update('a');
    expect(enabledSite(b.records)?.primaryAddresses).toEqual(['a']);
  });

  it('is not promoted when another site reports a later promotion', async () => {
    const invitation = await world.invite(a, 'c');
    await world.operate(c, (site) => site.enableSecondary(invitation, undefined));
    await world.clock.advance(3000);
    await world.operate(c, (site) => site.updatePrimary({ kind: 'forget' }));
    world.isolated.add(c);
    await world.operate(b, (site) => world.promote(b, site, true));
    await world.clock.advance(5000);
    world.isolated.add(b).delete(c);
    await expect(world.operate(c, (site) => site.promote(false, undefined))).rejects.toThrow(
      'the site "b" has been promoted since',
    );
    expect(c.records.site?.mode).toBe('secondary');
  });

  it('installs no snapshot that has a site-local record', async () => {
    const { shipper } = a.site as Site;
    const snapshot = shipper.snapshot.bind(shipper);
    jest.spyOn(shipper, 'snapshot').mockImplementation(async (...args) => {
      const copy = await snapshot(...args);
      const pages = await Array.fromAsync(copy.pages);
      return { ...copy, pages: Readable.from([...pages, [[LOST_WRITES_KEY, encode({})]]]) };
    });
    await world.operate(b, (site) => site.resync());
    await world.clock.advance(3000);
    expect(b.state.has(LOST_WRITES_KEY)).toBe(false);
    expect(b.site?.replica?.error).toContain('a record that each site keeps for itself');
  });

  it('applies no batch that has a site-local record', async () => {
    const { shipper } = a.site as Site;
    const pull = shipper.pull.bind(shipper);
    jest.spyOn(shipper, 'pull').mockImplementation(async (...args) => {
      const reply = await pull(...args);
      return reply.kind === 'batches'
        ? { ...reply, ops: [{ kind: 'put', key: LOST_WRITES_KEY, value: encode({}) }] }
        : reply;
    });
    await world.clock.advance(10_000, () => Boolean(b.site?.replica?.error));
    expect(b.state.has(LOST_WRITES_KEY)).toBe(false);
    expect(b.site?.replica?.error).toContain('a record that each site keeps for itself');
  });
});
