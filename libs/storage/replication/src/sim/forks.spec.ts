import { LOST_WRITES_KEY, enabledSite } from '../records.ts';
import type { Promotion } from '../site.ts';
import { copiedOf } from './sim-cluster.fixture.ts';
import type { SimCluster } from './sim-cluster.fixture.ts';
import { SimWorld } from './sim-world.fixture.ts';

let world: SimWorld;
let [a, b, c] = [] as unknown as [SimCluster, SimCluster, SimCluster];

beforeEach(async () => {
  world = new SimWorld(1);
  [a, b, c] = world.clusters;
  await world.link();
  await world.operate(a, (site) => site.configure({ strict: true }));
  await world.clock.advance(3000);
});
afterEach(() => expect(world.violations).toEqual([]));

const settle = (): Promise<void> => world.clock.advance(8000);
const write = (cluster: SimCluster, key: string): Promise<number> => world.clock.finish(cluster.write({ [key]: key }));
const demote = (cluster: SimCluster): Promise<unknown> => world.operate(cluster, (site) => site.demote(1000));
const promote = (cluster: SimCluster, force = false): Promise<Promotion> =>
  world.operate(cluster, (site) => world.promote(cluster, site, force));
const serving = (): string[] => world.clusters.filter(({ isWritable }) => isWritable).map(({ name }) => name);
const conflictsOf = ({ records }: SimCluster): string[] =>
  enabledSite(records)?.conflicts?.map(({ apiAddress }) => apiAddress) ?? [];

async function isolate(...clusters: SimCluster[]): Promise<void> {
  world.isolated.clear();
  for (const cluster of clusters) world.isolated.add(cluster);
  await settle();
}
const heal = (): Promise<void> => isolate();

async function abortSwitchovers(cluster: SimCluster, count: number): Promise<void> {
  for (let round = 0; round < count; round++) {
    await demote(cluster);
    await promote(cluster);
  }
}

function stop(cluster: SimCluster): void {
  world.down.add(cluster);
  cluster.crash();
}

async function restart(cluster: SimCluster, wasDown = true): Promise<void> {
  stop(cluster);
  await world.clock.finish(cluster.elect(wasDown));
  world.down.delete(cluster);
}

async function follow(cluster: SimCluster): Promise<void> {
  await world.operate(cluster, (site) => site.updatePrimary({ kind: 'known' }));
  await settle();
}

function expectOnlyPrimary(primary: SimCluster): void {
  expect(serving()).toEqual([primary.name]);
  for (const cluster of world.clusters)
    expect([conflictsOf(cluster), copiedOf(cluster.state)]).toEqual([[], copiedOf(primary.state)]);
}

describe('a primary that promoted itself again before another site took over', () => {
  beforeEach(async () => {
    await isolate(a);
    await write(a, 'kv/stale');
    await abortSwitchovers(a, 2);
    await promote(b);
    await write(b, 'kv/production');
  });

  const trim = async (cluster: SimCluster): Promise<void> => {
    for (let election = 0; election < 257; election++) await restart(cluster, false);
  };
  const restore = (cluster: SimCluster): Promise<number> => world.clock.finish(cluster.restore(new Map(cluster.state)));

  it.each<[string, () => Promise<unknown>]>([
    ['nothing else', settle],
    ['aborted switchovers of the successor', () => abortSwitchovers(b, 3)],
    ['a restart of the successor', () => restart(b)],
    ['a restore on both', () => restore(a).then(() => restore(b))],
    ['the trimming of both histories', () => trim(a).then(() => trim(b))],
    ['a drill of the third site', () => world.operate(c, (site) => site.disableSecondary())],
  ])('is fenced before it serves, after %s', async (_, event) => {
    await event();
    stop(a);
    await heal();
    await restart(a);
    expect([serving(), enabledSite(a.records)?.formerPrimary, conflictsOf(a)]).toEqual([['b'], 'fenced', []]);
  });

  it('is fenced by the report of a third site', async () => {
    await settle();
    stop(b);
    await heal();
    expect(enabledSite(a.records)?.formerPrimary).toBe('fenced');
  });

  it('is fenced when the link returns, and takes over again in a failback', async () => {
    await heal();
    await follow(a);
    expectOnlyPrimary(b);
    expect(a.state.has(LOST_WRITES_KEY)).toBe(true);
    await demote(b);
    expect(await promote(a)).toMatchObject({ dataLoss: 'none', generation: 4 });
    await settle();
    expectOnlyPrimary(a);
    expect([a.state.has('kv/production'), a.state.has('kv/stale')]).toEqual([true, false]);
  });

  it('replaces its successor if an operator forces that', async () => {
    await heal();
    await isolate(b);
    await promote(a, true);
    await abortSwitchovers(b, 4);
    await heal();
    expect(serving()).toEqual(['a']);
  });
});

describe('two secondaries that were both promoted', () => {
  beforeEach(async () => {
    await demote(a);
    await isolate(a, b, c);
    await promote(b);
    await promote(c);
    await abortSwitchovers(c, 2);
  });

  it.each(['b', 'c'])('keep serving, also after restarts, until an operator chooses %s', async (name) => {
    const [winner, loser] = name === 'b' ? [b, c] : [c, b];
    await isolate(winner);
    await heal();
    await restart(b);
    await restart(c);
    expect([serving(), conflictsOf(b), conflictsOf(c)]).toEqual([['b', 'c'], ['c'], ['b']]);
    await demote(loser);
    await follow(loser);
    await follow(loser);
    await world.operate(a, (site) => site.resync());
    await settle();
    expectOnlyPrimary(winner);
  });

  it('leave the serving one alone when the other starts, and both report it', async () => {
    stop(c);
    await heal();
    await restart(c);
    expect([serving(), conflictsOf(b), conflictsOf(c)]).toEqual([['b'], ['c'], ['b']]);
    await follow(c);
    expectOnlyPrimary(b);
  });

  it('end their conflict when one is revoked', async () => {
    await heal();
    stop(c);
    expect(conflictsOf(b)).toEqual(['c']);
    await world.operate(b, (site) => site.revoke('c'));
    await settle();
    expect([serving(), conflictsOf(b)]).toEqual([['b'], []]);
  });
});

describe('a successor does not fence the serving site', () => {
  beforeEach(async () => {
    await isolate(b);
    await promote(b);
  });

  it('after it was demoted again', async () => {
    await demote(b);
    await heal();
    expect([serving(), conflictsOf(a)]).toEqual([['a'], ['b']]);
    await follow(b);
    expectOnlyPrimary(a);
  });

  it('after an outage in which that site was promoted again', async () => {
    stop(b);
    await abortSwitchovers(a, 1);
    await heal();
    await restart(b);
    await settle();
    expect([serving(), conflictsOf(a)]).toEqual([['a'], ['b']]);
    await follow(b);
    expectOnlyPrimary(a);
  });
});

describe('a promotion', () => {
  it.each([false, true])('is lossless if the demoted site confirms it (force: %s)', async (force) => {
    await demote(a);
    expect(await promote(b, force)).toMatchObject({ dataLoss: 'none', ageMs: 0 });
    expect(b.records.set?.config.strict).toBe(true);
  });

  it('is lossless although the demoted site holds an election', async () => {
    await demote(a);
    stop(a);
    world.clock.after(1000, () => world.down.clear());
    expect((await promote(b)).dataLoss).toBe('none');
  });

  it.each([
    ['unknown', false],
    ['certain', true],
  ])('has %s loss after a handover that was undone, and ends strict', async (dataLoss, hasWitness) => {
    await demote(a);
    stop(b);
    if (!hasWitness) stop(c);
    await promote(a);
    await write(a, 'kv/late');
    await settle();
    stop(a);
    await restart(b);
    const promotion = await promote(b, hasWitness);
    expect([promotion.dataLoss, b.records.set?.config.strict]).toEqual([dataLoss, false]);
    expect(promotion.ageMs).toBeGreaterThan(8000);
  });

  it('gives the age of a copy that follows no primary', async () => {
    await world.operate(b, (site) => site.updatePrimary({ kind: 'forget' }));
    await settle();
    expect((await promote(b, true)).ageMs).toBeGreaterThan(8000);
  });

  it('gives no age if the clock is behind the copy', async () => {
    stop(a);
    b.skewMs = -3_600_000;
    await restart(b);
    expect(await promote(b)).toMatchObject({ dataLoss: 'unknown', ageMs: undefined });
  });

  it('that undoes a demotion keeps strict, and the log for a secondary that is behind', async () => {
    await isolate(b);
    await write(a, 'kv/spooled');
    await demote(a);
    expect((await promote(a)).dataLoss).toBe('unknown');
    await heal();
    expectOnlyPrimary(a);
    expect([a.records.set?.config.strict, b.installs]).toEqual([true, 1]);
    await demote(a);
    expect((await promote(a)).dataLoss).toBe('none');
  });
});

it('a secondary of a demoted site learns of a successor that it cannot reach', async () => {
  await demote(a);
  await isolate(c);
  await promote(b);
  await world.clock.advance(3000, () => enabledSite(a.records)?.primary !== undefined);
  stop(b);
  await heal();
  expect([enabledSite(c.records)?.primary?.id, c.records.position?.isFinal]).toEqual(['b', false]);
});
