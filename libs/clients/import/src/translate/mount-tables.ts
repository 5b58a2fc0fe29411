import type { Entries } from './entries.ts';
import type { OldMount } from './mount.ts';

/** One entry holds a whole table, or each mount has its own below the same name. Local ones are kept apart. */
const TABLES: readonly (readonly [table: OldMount['table'], keys: readonly string[]])[] = [
  ['mounts', ['core/mounts', 'core/local-mounts']],
  ['auth', ['core/auth', 'core/local-auth']],
];

/** All mounts of the source. @throws SourceError `unreadable` */
export async function readMounts(all: Entries): Promise<readonly OldMount[]> {
  const mounts: OldMount[] = [];
  for (const [table, keys] of TABLES)
    for (const key of keys) {
      const whole = await all.json<{ readonly entries: readonly OldMount[] | null }>(key);
      const entries = [...(whole?.entries ?? [])];
      for await (const [, entry] of all.each<OldMount>(`${key}/`)) entries.push(entry);
      mounts.push(...entries.map((entry) => ({ ...entry, table })));
    }
  return mounts;
}
