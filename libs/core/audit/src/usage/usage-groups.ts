import type { UsageGroup } from '@coffer/core-api';
import type { TallyRow } from './usage-tally.ts';

/** Characters of all keys: about 100,000 groups. */
const CHARACTERS_MAX = 24 * 2 ** 20;

/** Adds up the tallies of all nodes. */
export class UsageGroups {
  /** Requests for whose groups there was no room. */
  omitted = 0;
  readonly #groups = new Map<string, UsageGroup>();
  /** Node IDs by file: nodes on one machine may share their files. */
  readonly #sources = new Map<string, string>();
  #characters = 0;

  add(nodeId: string, { fileId, key, count, lastMs }: TallyRow): void {
    if ((this.#sources.get(fileId) ?? nodeId) !== nodeId) return;
    if (fileId !== '') this.#sources.set(fileId, nodeId);
    const known = this.#groups.get(key);
    if (known) this.#groups.set(key, { ...known, count: known.count + count, lastMs: Math.max(known.lastMs, lastMs) });
    else if (this.#characters + key.length > CHARACTERS_MAX) this.omitted += count;
    else {
      this.#characters += key.length;
      this.#groups.set(key, { ...(JSON.parse(key) as UsageGroup), count, lastMs });
    }
  }

  /** The most recent first. */
  sorted(): readonly UsageGroup[] {
    return [...this.#groups.values()].sort((a, b) => b.lastMs - a.lastMs);
  }
}
