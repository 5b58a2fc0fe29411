import { splitPath } from './environments.ts';
import type { Environment } from './environments.ts';

/** What the grid tells of a secret in one place. No value is here. */
export interface Listed {
  readonly path: string;
  readonly version: number;
  /** When it was last written, as the API writes it; '' where only the name is known. */
  readonly updated: string;
  /** The newest version was deleted. */
  readonly isDeleted: boolean;
  readonly owner: string;
}

/** One secret in all environments. */
export interface GridRow {
  /** Path within each environment. */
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
      return { path, folder: path.slice(0, Math.max(0, end)), name: path.slice(end + 1), owner, cells };
    })
    .sort((a, b) => (isPartial ? 0 : compare(a.folder, b.folder)) || compare(a.path, b.path));
}

const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

const WEEK_MS = 7 * 86_400_000;

/** What can be chosen above the grid. */
export const FILTERS = {
  All: () => true,
  'Missing in an environment': (row: GridRow, environments: readonly Environment[]) =>
    environments.length > 0 && !row.cells.has('') && row.cells.size < environments.length,
  'Changed this week': (row: GridRow, _: readonly Environment[], nowMs: number) =>
    [...row.cells.values()].some(({ updated }) => updated !== '' && nowMs - new Date(updated).getTime() < WEEK_MS),
} as const;

export type FilterName = keyof typeof FILTERS;

/** Rows whose path or owner has all words, in any order. */
export function found(rows: readonly GridRow[], query: string): readonly GridRow[] {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean);
  if (words.length === 0) return rows;
  return rows.filter(({ path, owner }) => {
    const text = `${path} ${owner}`.toLowerCase();
    return words.every((word) => text.includes(word));
  });
}

/** Rows with a secret below a folder. They keep their cells of other environments, which would else look missing. */
export const inFolder = (rows: readonly GridRow[], folder: string): readonly GridRow[] =>
  folder === '' ? rows : rows.filter(({ cells }) => [...cells.values()].some(({ path }) => path.startsWith(folder)));

/** The server finds by one word; all others are looked for in what it found. */
export const longestWord = (query: string): string =>
  query.split(/\s+/).reduce((longest, word) => (word.length > longest.length ? word : longest), '');
