/* Finds who is known to still run on a former value. */
import type { UsageGroup } from '@coffer/core-api';
import { SerialQueue } from '@coffer/kernel';
import { readersOf } from '../secret-usage.ts';
import type { RotationDeps } from './deps.ts';
import type { RotatedSecret } from './rotated-secret.ts';
import type { FormerValue } from './rotation.ts';
import { systemMount } from './work.ts';

const NAMES_MAX = 20;

interface Search {
  readonly secrets: RotatedSecret[];
  sinceMs: number;
}

export class StaleReaders {
  readonly #deps: RotationDeps;
  readonly #searches = new SerialQueue();
  /** The search that has not begun. All that fall due meanwhile share its pass over the audit logs. */
  #next: { readonly search: Search; readonly groups: Promise<readonly UsageGroup[]> } | undefined;

  constructor(deps: RotationDeps) {
    this.#deps = deps;
  }

  /** The names of the clients that have read it but not its replacement, and of sync destinations that lag. */
  async of(secret: RotatedSecret, { sinceMs, replacedBy }: FormerValue): Promise<readonly string[]> {
    if (!replacedBy) return [];
    const { mount, name, dataPath } = secret;
    const reads = (await this.#usageOf(secret, sinceMs))
      .filter(({ mountAccessor, path }) => mountAccessor === mount.entry.accessor && path === dataPath)
      .filter(({ operation, lastMs }) => operation === 'read' && lastMs >= sinceMs)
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

  #usageOf(secret: RotatedSecret, sinceMs: number): Promise<readonly UsageGroup[]> {
    if (!this.#next) {
      const search: Search = { secrets: [], sinceMs };
      this.#next = { search, groups: this.#searches.take(() => this.#run(search)) };
    }
    const { search, groups } = this.#next;
    search.secrets.push(secret);
    search.sinceMs = Math.min(search.sinceMs, sinceMs);
    return groups;
  }

  #run({ secrets, sinceMs }: Search): Promise<readonly UsageGroup[]> {
    this.#next = undefined;
    const mountAccessors = [...new Set(secrets.map(({ mount }) => mount.entry.accessor))];
    const paths = [...new Set(secrets.map(({ dataPath }) => dataPath))];
    const { signal } = systemMount(this.#deps).context;
    return this.#deps.auditUsage().knownUsage({ type: 'secrets', mountAccessors, paths }, sinceMs, signal);
  }
}
