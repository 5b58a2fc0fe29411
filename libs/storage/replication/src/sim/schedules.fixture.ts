import { sleep } from '@coffer/kernel';
import { enabledSite } from '../records.ts';
import { copiedOf, decode } from './sim-cluster.fixture.ts';
import type { SimCluster, State, Surroundings } from './sim-cluster.fixture.ts';
import { SimWorld } from './sim-world.fixture.ts';

const STEPS = 40;

/** One run of random faults, operations and writes. */
class Schedule {
  readonly world: SimWorld;
  /** Whether operators promote without a handover, restore, and put disks back. */
  readonly #hasDisasters: boolean;
  /** Keys that are written once. */
  readonly #acknowledged: string[] = [];
  #count = 0;
  #isWriting = true;
  #backup: { readonly cluster: SimCluster; readonly state: State; readonly rollBack: () => void } | undefined;

  constructor(world: SimWorld, hasDisasters: boolean) {
    this.world = world;
    this.#hasDisasters = hasDisasters;
  }

  #any(): SimCluster {
    return this.world.clusters[this.world.random.below(3)] as SimCluster;
  }

  #primaries(): readonly SimCluster[] {
    return this.world.clusters.filter(({ records }) => records.site?.mode === 'primary');
  }

  /** The site that was promoted last, whatever its role is now. */
  #lastPrimary(): SimCluster {
    const promotedMs = ({ records }: SimCluster): number =>
      records.set?.history.findLast(({ siteId }) => siteId === enabledSite(records)?.id)?.promotedMs ?? 0;
    return this.world.clusters.reduce((last, cluster) => (promotedMs(cluster) > promotedMs(last) ? cluster : last));
  }

  async #write(): Promise<void> {
    const { world } = this;
    while (this.#isWriting) {
      await sleep(world.clock, world.random.below(150));
      const writable = world.clusters.filter(({ isWritable }) => isWritable);
      if (!this.#hasDisasters && writable.length > 1) world.violations.push('two sites take writes');
      for (const cluster of writable) {
        if (!cluster.isWritable) continue;
        const [key, { site }] = [`once/${String(this.#count++)}`, cluster];
        const hot = { [`hot/${String(world.random.below(3))}`]: world.random.below(4) === 0 ? null : key };
        const isOnce = world.random.below(4) === 0;
        const index = await world.attempt(cluster.write(isOnce ? { ...hot, [key]: key } : hot));
        if (index === undefined || !isOnce) continue;
        this.#acknowledged.push(key);
        void site?.shipper.acknowledgements.confirm(index, 500).then((isConfirmed) => {
          if (!isConfirmed) return;
          const isElsewhere = world.clusters.some((other) => other !== cluster && other.state.has(key));
          if (!isElsewhere) world.violations.push('a confirmed write is on no other site');
        });
      }
    }
  }

  /** As an operator would: promotes only a site that has the last write. */
  async #switchOver(): Promise<void> {
    const { world } = this;
    const from = this.#lastPrimary();
    const ids = await world.attempt(from.site?.demote(3000));
    const to = world.clusters.find(({ records }) => ids?.includes(enabledSite(records)?.id ?? ''));
    if (to && this.#primaries().length === 0) await this.#promote(to, false);
  }

  async #promote(cluster: SimCluster, force: boolean): Promise<void> {
    if (cluster.site) await this.world.attempt(this.world.promote(cluster, cluster.site, force));
  }

  /** A primary loses its link before or after its demotion, and is promoted again. Then another site may take over. */
  async #abortSwitchovers(successor: SimCluster): Promise<void> {
    const { world } = this;
    const from = this.#lastPrimary();
    await world.attempt(from.site?.configure({ strict: true }));
    world.isolated.clear();
    if (world.random.below(2) === 0) world.isolated.add(from);
    for (let rounds = 1 + world.random.below(3); rounds > 0; rounds--) {
      await world.attempt(from.site?.demote(300));
      world.isolated.add(from);
      await this.#promote(from, false);
    }
    await sleep(world.clock, 500);
    world.isolated.add(from);
    await this.#promote(successor, false);
  }

  #disaster(cluster: SimCluster): Promise<unknown> | undefined {
    const { random } = this.world;
    const backup = this.#backup;
    const kind = random.below(8);
    if (kind > 5) return this.#abortSwitchovers(cluster);
    if (kind === 0) return this.#promote(cluster, true);
    if (kind === 1) return cluster.site?.updatePrimary({ kind: 'known' });
    if (kind === 2) return cluster.site?.resync();
    if (kind === 3 && backup?.cluster.isWritable) return backup.cluster.restore(backup.state);
    if (kind === 4 && backup?.cluster.isWritable) backup.rollBack();
    const [primary] = this.#primaries();
    if (primary) this.#backup = { cluster: primary, state: new Map(primary.state), rollBack: primary.image() };
    return undefined;
  }

  async run(): Promise<void> {
    const { world } = this;
    const { clock, random, isolated } = world;
    await world.link();
    const writers = Promise.all([this.#write(), this.#write(), this.#write()]);
    let operation: Promise<unknown> | undefined;
    const operate = (work: () => Promise<unknown> | undefined): void => {
      operation ??= world.attempt(work()).finally(() => (operation = undefined));
    };
    for (let step = 0; step < STEPS; step++) {
      const [kind, cluster] = [random.below(12), this.#any()];
      if (kind < 3) cluster.crash();
      else if (kind === 3) isolated.add(cluster);
      else if (kind < 6) isolated.clear();
      else if (kind === 6) world.lossRate = random.below(2) * 100;
      else if (kind === 7 && cluster.isWritable) void world.attempt(cluster.rotate());
      else if (kind === 8 || !this.#hasDisasters) operate(() => this.#switchOver());
      else operate(() => this.#disaster(cluster));
      await clock.advance(random.below(3) === 0 ? random.below(1500) : random.below(60));
    }
    this.#isWriting = false;
    await clock.finish(Promise.all([writers, operation]));
    await this.#recover();
  }

  /** A copy may be older than another site's activation. Once it is promoted, that site needs a new token. */
  async #enrollUnknown(): Promise<void> {
    const { world } = this;
    const primary = this.#lastPrimary();
    const knows = (one: SimCluster, other: SimCluster): boolean =>
      one.records.set?.sites.some(({ clusterId }) => clusterId === other.name) ?? true;
    const others = world.clusters.filter((cluster) => cluster !== primary);
    if (!this.#hasDisasters || others.every((cluster) => knows(primary, cluster) && knows(cluster, primary))) return;
    for (const cluster of others)
      if (this.#primaries().includes(cluster)) await world.operate(cluster, (site) => site.demote(0));
    if (!this.#primaries().includes(primary))
      await world.operate(primary, (site) => world.promote(primary, site, true));
    // A site that is not connected would block the activation of the other, so both enroll again.
    for (const { id, clusterId } of primary.records.set?.sites ?? [])
      if (clusterId !== primary.name) await world.operate(primary, (site) => site.revoke(id));
    for (const cluster of others) {
      await world.connected(primary);
      const invitation = await world.invite(primary, cluster.name);
      await world.operate(cluster, (site) => site.updatePrimary({ kind: 'token', invitation }));
    }
  }

  /** As the runbook says, and only where a primary reports a conflict. Any primary may be chosen. */
  async #settleConflicts(): Promise<void> {
    const { world } = this;
    const primaries = this.#primaries();
    if (!primaries.some(({ records }) => enabledSite(records)?.conflicts?.length)) return;
    if (!this.#hasDisasters) world.violations.push('a conflict without a disaster');
    const winner = primaries[world.random.below(primaries.length)];
    for (const loser of primaries) if (loser !== winner) await world.operate(loser, (site) => site.demote(0));
    for (const cluster of world.clusters)
      if (enabledSite(cluster.records)?.formerPrimary)
        await world.operate(cluster, (site) => site.updatePrimary({ kind: 'known' }));
    await world.clock.advance(8000);
  }

  /** Without faults, and with the operator's help where a site asks for it, all sites must come to one state. */
  async #recover(): Promise<void> {
    const { world } = this;
    world.isolated.clear();
    world.lossRate = 0;
    await world.clock.advance(8000);
    if (this.#primaries().length === 0) await world.clock.finish(this.#switchOver());
    if (this.#primaries().length === 0) await world.clock.finish(this.#promote(this.#lastPrimary(), true));
    await world.clock.advance(8000);
    await this.#enrollUnknown();
    await this.#settleConflicts();
    for (const cluster of world.clusters) {
      const waits =
        cluster.site?.replica?.phase === 'diverged' || enabledSite(cluster.records)?.formerPrimary === 'fenced';
      if (waits && !this.#hasDisasters) world.violations.push(`${cluster.name} has diverged without a disaster`);
      if (waits) await world.operate(cluster, (site) => site.resync());
    }
    await world.clock.advance(8000);
    const [primary, ...more] = this.#primaries();
    if (!primary || more.length > 0) return void world.violations.push('there is not exactly one primary');
    if (enabledSite(primary.records)?.conflicts?.length) world.violations.push('a conflict does not end');
    if (world.clusters.some(({ state }) => copiedOf(state) !== copiedOf(primary.state)))
      world.violations.push('the sites do not come to one state');
    const isLost = (key: string): boolean =>
      (decode(primary.state.get(key)) as { value?: string } | undefined)?.value !== key;
    if (!this.#hasDisasters && this.#acknowledged.some(isLost)) world.violations.push('an acknowledged write is lost');
  }
}

/** @returns what went wrong; odd seeds have disasters */
export async function runSchedule(seed: number, decorate?: Surroundings['decorate']): Promise<readonly string[]> {
  const schedule = new Schedule(new SimWorld(seed, decorate), seed % 2 === 1);
  await schedule.run();
  return [...new Set(schedule.world.violations)];
}
