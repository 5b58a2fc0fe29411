import { keepsVersions } from '../api/mounts.ts';
import type { Mount } from '../api/mounts.ts';
import { ago } from '../words/time.ts';
import { joinPath, projectOf, splitPath } from './environments.ts';
import type { Environment } from './environments.ts';
import { isGone } from './store.ts';
import type { Metadata } from './store.ts';

/**
 * Of a secret's latest version. `expired`: by `delete_version_after`. `listed`: the name exists, and the version is
 * unknown. `unknown`: the secret may exist or not.
 */
export type SecretState = 'present' | 'deleted' | 'destroyed' | 'expired' | 'missing' | 'listed' | 'unknown';

/** What the grid tells of a secret in one place. No value is here. */
export interface Listed {
  readonly path: string;
  readonly version: number;
  /** When it was last written, as the API writes it; '' where only the name is known. */
  readonly updated: string;
  /** When the latest version was written, if that is known. `updated` also counts writes of the metadata. */
  readonly writtenAt?: string | undefined;
  readonly state: SecretState;
  readonly owner: string;
}

function stateOf({ current_version: version, versions }: Partial<Metadata>): SecretState {
  if (version === undefined) return 'listed';
  const newest = versions?.[String(version)];
  if (!newest) return 'missing';
  if (!isGone(newest)) return 'present';
  if (newest.destroyed) return 'destroyed';
  // Old deletions have no author either, but only a scheduled one comes whole seconds after the write.
  const lifetimeMs = Date.parse(newest.deletion_time) - Date.parse(newest.created_time);
  return !newest.deleted_by && lifetimeMs % 1000 === 0 ? 'expired' : 'deleted';
}

/** A secret that a list has named, with as much of its metadata as is known. */
export const listedOf = (path: string, metadata: Partial<Metadata> = {}): Listed => ({
  path,
  version: metadata.current_version ?? 0,
  updated: metadata.updated_time ?? '',
  writtenAt: metadata.versions?.[String(metadata.current_version)]?.created_time,
  state: stateOf(metadata),
  owner: metadata.custom_metadata?.owner ?? '',
});

/** A path that no list has named. That proves nothing: lists leave out what the token may not see. */
export const unknownAt = (path: string): Listed => ({ ...listedOf(path), state: 'unknown' });

/** Whether a read is known to find nothing there. */
export const isLacking = ({ state }: Listed): boolean => !['present', 'listed', 'unknown'].includes(state);

/** The age of a secret that can be read, or else its state. */
export const stateText = ({ state, updated }: Listed): string =>
  state === 'present' && updated !== '' ? ago(updated) : state.charAt(0).toUpperCase() + state.slice(1);

/** One secret in all environments. */
export interface GridRow {
  /** Path within each environment; '' for the environment's own secret. */
  readonly path: string;
  readonly folder: string;
  readonly name: string;
  readonly owner: string;
  /** By the folder of the environment. */
  readonly cells: ReadonlyMap<string, Listed>;
}

/**
 * Rows by their paths; those of a folder stand together.
 *
 * @param isPartial more follow: then each row stands behind those that were there before, as the server has them
 */
export function gridOf(
  listed: readonly Listed[],
  environments: readonly Environment[],
  isPartial = false,
): readonly GridRow[] {
  const rows = new Map<string, Map<string, Listed>>();
  for (const secret of listed) {
    const { folder, rest } = splitPath(environments, secret.path);
    const row = rows.get(rest);
    if (row) row.set(folder, secret);
    else rows.set(rest, new Map([[folder, secret]]));
  }
  return [...rows]
    .map(([path, cells]) => {
      const end = path.lastIndexOf('/');
      const owner = [...cells.values()].find((cell) => cell.owner !== '')?.owner ?? '';
      const name = path === '' ? (environments[0]?.folder.split('/').at(-2) ?? 'Environments') : path.slice(end + 1);
      return { path, folder: path.slice(0, Math.max(0, end)), name, owner, cells };
    })
    .sort((a, b) => (isPartial ? 0 : compare(a.folder, b.folder)) || compare(a.path, b.path));
}

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

const WEEK_MS = 7 * 86_400_000;

/** @param folder of an environment; '' for none */
export const pathIn = (folder: string, { path }: GridRow): string => joinPath(folder, path);

/** A row's secrets, and the places in other environments where it should have one. */
export function cellsOf(row: GridRow, environments: readonly Environment[]): readonly Listed[] {
  const gaps = environments.filter(({ folder }) => !row.cells.has(folder));
  const isOutside = gaps.length === environments.length;
  return [...row.cells.values(), ...(isOutside ? [] : gaps.map(({ folder }) => unknownAt(pathIn(folder, row))))];
}

/** What can be chosen above the grid: whether a row's cells fit, or undefined if that is unknown. */
export const FILTERS = {
  All: () => true,
  'Missing in an environment': (cells) => {
    // A secret outside these environments may belong to others, further down.
    if (cells.length === 1) return cells.some(({ path }) => projectOf(path)) ? undefined : false;
    return cells.some(isLacking) || (cells.every(({ state }) => state === 'present') ? false : undefined);
  },
  'Changed this week': (cells, nowMs) =>
    cells.some(({ updated }) => nowMs - Date.parse(updated) < WEEK_MS) ||
    (cells.every(({ updated, state }) => updated !== '' || state === 'missing') ? false : undefined),
} satisfies Record<string, (cells: readonly Listed[], nowMs: number) => boolean | undefined>;

export type FilterName = keyof typeof FILTERS;

/** A query without the mount of its paths, be they written as the UI or as the API names a secret. */
export function withinMount(query: string, mount: Mount): string {
  const prefixes = [...(keepsVersions(mount) ? ['data/', 'metadata/'] : []), ''].map((kind) => mount.path + kind);
  return query.replaceAll(/\S+/g, (word) => {
    const path = word.replace(/^\/+/, '');
    const prefix = prefixes.find((each) => path.startsWith(each));
    return prefix === undefined ? word : path.slice(prefix.length);
  });
}

/** Rows whose path or owner has all words, in any order. A word with a slash may also name the environment. */
export function found(rows: readonly GridRow[], query: string): readonly GridRow[] {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean);
  if (words.length === 0) return rows;
  return rows.filter(({ path, owner, cells }) => {
    const text = `${path || [...cells.keys()].join(' ')} ${owner}`.toLowerCase();
    const isInFullPath = (word: string): boolean =>
      word.includes('/') && [...cells.values()].some((cell) => cell.path.toLowerCase().includes(word));
    return words.every((word) => text.includes(word) || isInFullPath(word));
  });
}

/** The server finds by one word; all others are looked for in what it found. */
export const longestWord = (query: string): string =>
  query.split(/\s+/).reduce((longest, word) => (word.length > longest.length ? word : longest), '');

/** The server searches paths below a folder, so a word loses the part that names the end of one of `folders`. */
export function belowFolders(word: string, folders: readonly string[]): string {
  const ends = [...word.matchAll(/\//g)].map(({ index }) => index + 1);
  const isFolder = (end: number): boolean =>
    folders.some((folder) => folder.toLowerCase().endsWith(word.slice(0, end).toLowerCase()));
  return word.slice(ends.findLast(isFolder) ?? 0);
}
