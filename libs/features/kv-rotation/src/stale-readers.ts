/* Finds the clients that are known to still run on a former value. */
import { USAGE_DAYS, readersOf } from '@coffer/feature-usage';
import type { UsageGroup } from '@coffer/feature-usage';
import { SerialQueue } from '@coffer/kernel';
import type { RotationDeps } from './deps.ts';
import { RotatedSecret } from './rotated-secret.ts';
import type { RotationStore } from './rotation-store.ts';
import type { FormerValue } from './rotation.ts';

const NAMES_MAX = 20;
const TALLIES_KEPT_MS = USAGE_DAYS * 86_400_000;

/** One reading of the tallies. */
interface Search {
  readonly startMs: number;
  /** It covers reads from this time on. */
  readonly sinceMs: number;
  /** Reads from before this time may be missing. */
  readonly gapEndMs: number;
  /** By `keyOf`, for each secret that it covers. */
  readonly reads: ReadonlyMap<string, readonly UsageGroup[]>;
}

export interface Users {
  /** The clients that have read the value but not its replacement, and the sync destinations that lag. */
  readonly names: readonly string[];
  /** Whether a gap in the tallies may hide others. */
  readonly isIncomplete: boolean;
}

const keyOf = (accessor: string | undefined, dataPath: string): string => `${accessor ?? ''}/${dataPath}`;

/** A search waits for all nodes, so it covers all former values that are due when it starts. */
export class StaleReaders {
  readonly #deps: RotationDeps;
  readonly #store: RotationStore;
  readonly #searches = new SerialQueue();
  #latest: Search | undefined;

  constructor(deps: RotationDeps, store: RotationStore) {
    this.#deps = deps;
    this.#store = store;
  }

  async of(secret: RotatedSecret, former: FormerValue): Promise<Users> {
    const { sinceMs, replacedBy } = former;
    if (!replacedBy) return { names: [], isIncomplete: false };
    const { mount, name } = secret;
    const key = keyOf(secret.source.accessor, secret.dataPath);
    const search = await this.#searches.take(() => this.#searchFor(key, secret, former));
    const reads = (search.reads.get(key) ?? [])
      .filter(({ lastMs }) => lastMs >= sinceMs)
      // A later version has the replacement too.
      .map((read) => ({ ...read, version: read.version && Math.min(read.version, replacedBy.version) }));
    const readers = await readersOf(mount, reads, replacedBy);
    const copies = await this.#deps.sync().copiesOf(mount, name);
    const names = [
      ...readers.filter(({ stale }) => stale).map((reader) => reader.client_name ?? reader.display_name),
      ...copies.filter((copy) => copy.sync_status !== 'SYNCED').map(({ destination }) => `sync to ${destination}`),
    ];
    return { names: [...new Set(names)].slice(0, NAMES_MAX), isIncomplete: search.gapEndMs > sinceMs };
  }

  async #searchFor(key: string, secret: RotatedSecret, former: FormerValue): Promise<Search> {
    const latest = this.#latest;
    if (latest?.reads.has(key) && latest.startMs >= former.checkMs && latest.sinceMs <= former.sinceMs) return latest;
    this.#latest = await this.#search(secret, former);
    return this.#latest;
  }

  async #search(first: RotatedSecret, former: FormerValue): Promise<Search> {
    const startMs = this.#deps.clock.nowMs();
    const isDue = ({ status, checkMs }: FormerValue): boolean =>
      (status === 'overlap' || status === 'extended') && checkMs <= startMs;
    const secrets = [first];
    let { sinceMs } = former;
    for await (const rotation of this.#store.all()) {
      const due = rotation.formerValues.filter(isDue);
      if (due.length === 0) continue;
      secrets.push(await RotatedSecret.of(this.#deps, rotation));
      sinceMs = Math.min(sinceMs, ...due.map((each) => each.sinceMs));
    }

    const mountAccessors = [...new Set(secrets.map(({ source }) => source.accessor))];
    const paths = [...new Set(secrets.map(({ dataPath }) => dataPath))];
    const selector = { type: 'secrets', mountAccessors, paths, byClient: true } as const;
    // The default period is all that the tallies keep. Asking for more would be a gap in every cluster.
    const period = { start_time: startMs - sinceMs < TALLIES_KEPT_MS ? sinceMs : undefined, end_time: undefined };
    const { groups, coverage } = await this.#deps.usage().knownUsage(selector, period);
    const gapEndMs = coverage.complete ? 0 : Date.parse(coverage.start_time);
    const reads = new Map(
      secrets.map(({ source, dataPath }) => [keyOf(source.accessor, dataPath), [] as UsageGroup[]]),
    );
    for (const group of groups)
      if (group.operation === 'read') reads.get(keyOf(group.mountAccessor, group.path))?.push(group);
    return { startMs, sinceMs, gapEndMs, reads };
  }
}
