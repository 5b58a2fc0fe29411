import type { MountEntry } from '@coffer/core-api';

/** Full prefix of a mount within its namespace. */
export function prefixOf(entry: Pick<MountEntry, 'table' | 'path'>): string {
  return entry.table === 'auth' ? `auth/${entry.path}` : entry.path;
}
