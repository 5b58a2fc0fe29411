/* Finds the clients that are known to still run on a former value. */
import type { UsageGroup } from '@coffer/core-api';
import { SerialQueue } from '@coffer/kernel';
import { readersOf } from '../secret-usage.ts';
import type { RotationDeps } from './deps.ts';
import { RotatedSecret } from './rotated-secret.ts';
import type { RotationStore } from './rotation-store.ts';
import type { FormerValue } from './rotation.ts';

const NAMES_MAX = 20;

/** One reading of the tallies. */
interface Search {
  readonly startMs: number;
  /** It covers reads from this time on. */
  readonly sinceMs: number;
  /** By `keyOf`, for each secret that it covers. */
  readonly reads: ReadonlyMap<string, readonly UsageGroup[]>;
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

  /** The names of the clients that have read it but not its replacement, and of sync destinations that lag. */
  async of(secret: RotatedSecret, former: FormerValue): Promise<readonly string[]> {
    const { sinceMs, replacedBy } = former;
    if (!replacedBy) return [];
    const { mount, name } = secret;
    const reads = (await this.#searches.take(() => this.#readsOf(secret, former)))
      .filter(({ lastMs }) => lastMs >= sinceMs)
      // A later version has the replacement too.
      .map((read) => ({ ...read, version: read.version && Math.min(read.version, replacedBy.version) }));
    const readers = await readersOf(mount, reads, replacedBy);
    const copies = await this.#deps.sync().copiesOf(mount, name);
    const names = [
      ...readers.filter(({ stale }) => stale).map((reader) => reader.client_name ?? reader.display_name),
      ...copies.filter((copy) => copy.sync_status !== 'SYNCED').map(({ destination }) => `sync to ${destination}`),
    ];
    return [...new Set(names)].slice(0, NAMES_MAX);
  }

  async #readsOf(secret: RotatedSecret, former: FormerValue): Promise<readonly UsageGroup[]> {
    const key = keyOf(secret.source.accessor, secret.dataPath);
    const latest = this.#latest;
    const isCovered = latest?.reads.has(key) && latest.startMs >= former.checkMs && latest.sinceMs <= former.sinceMs;
    if (!isCovered) this.#latest = await this.#search(secret, former);
    return this.#latest?.reads.get(key) ?? [];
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
    const { groups } = await this.#deps.usage().knownUsage(selector, { start_time: sinceMs, end_time: undefined });
    const reads = new Map(
      secrets.map(({ source, dataPath }) => [keyOf(source.accessor, dataPath), [] as UsageGroup[]]),
    );
    for (const group of groups)
      if (group.operation === 'read') reads.get(keyOf(group.mountAccessor, group.path))?.push(group);
    return { startMs, sinceMs, reads };
  }
}
