import { currentTimeline } from '../history.ts';
import { enabledSite } from '../records.ts';
import type { SimCluster } from './sim-cluster.fixture.ts';

/** One site's time as the primary, through its elections, restores and undone demotions. */
interface Tenure {
  readonly siteId: string;
  readonly replaced: Set<Tenure>;
}

/** Records which site took over from which, without reading generations or lineages, and checks each fencing. */
export class Succession {
  readonly #byTimeline = new Map<string, Tenure>();
  readonly #primaries = new Map<SimCluster, Tenure>();
  readonly #forced = new Set<SimCluster>();

  /** The next promotion of this site may replace any primary. */
  force(cluster: SimCluster): void {
    this.#forced.add(cluster);
  }

  /** After each entry. @returns a violation */
  check(cluster: SimCluster): string | undefined {
    const site = enabledSite(cluster.records);
    if (site?.mode === 'primary') return void this.#track(cluster);
    const ended = this.#primaries.get(cluster);
    this.#primaries.delete(cluster);
    if (!ended || site?.formerPrimary !== 'fenced') return undefined;
    const id = site.primary?.id;
    const yielded = cluster.site === undefined && site.conflicts?.some((other) => other.id === id) === true;
    const isReplaced = this.#byTimeline.values().some(({ siteId, replaced }) => siteId === id && replaced.has(ended));
    // A site whose disks went back is fenced by its own later promotion.
    return yielded || isReplaced || id === site.id ? undefined : 'fenced by a site that never took over from it';
  }

  #track(cluster: SimCluster): void {
    const history = cluster.records.set?.history ?? [];
    const { id, siteId } = currentTimeline(history);
    const before =
      this.#byTimeline.get(id) ?? this.#byTimeline.get(history.at(-2)?.id ?? '') ?? this.#primaries.get(cluster);
    const tenure =
      before?.siteId === siteId ? before : { siteId, replaced: new Set(before && [before, ...before.replaced]) };
    const isForced = !this.#primaries.has(cluster) && this.#forced.delete(cluster);
    // An operator may settle a conflict either way.
    if (isForced || enabledSite(cluster.records)?.conflicts?.length)
      for (const other of this.#byTimeline.values()) tenure.replaced.add(other);
    this.#byTimeline.set(id, tenure);
    this.#primaries.set(cluster, tenure);
  }
}
