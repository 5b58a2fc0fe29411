import { useEffect, useMemo } from 'react';
import { useQuery } from '@tanstack/react-query';
import type { Mount } from '../api/mounts.ts';
import { useSettled } from '../parts/use-settled.ts';
import { inProject, projectOf, splitPath } from './environments.ts';
import type { Environment } from './environments.ts';
import { belowFolders, found, gridOf, longestWord, withinMount } from './grid.ts';
import type { GridRow } from './grid.ts';
import { layoutQuery, useProjectFolder } from './layout.ts';
import { usePages } from './use-listed.ts';
import type { ListedSecrets } from './use-listed.ts';

/** As many rows as a large screen shows. */
export const SCREEN = 50;

export interface Grid extends Omit<ListedSecrets, 'listed'> {
  readonly environments: readonly Environment[];
  /** Folders further down that may have environments of their own. */
  readonly projects: readonly string[];
  /** The subfolders that are no environments. */
  readonly folders: readonly string[];
  /** The listed secrets that have the path of an environment. */
  readonly ownSecrets: readonly string[];
  /** Rows that fit what is searched for. */
  readonly rows: readonly GridRow[];
  /** Rows that were looked at. */
  readonly all: number;
  /** The server still looks for what was typed. */
  readonly isSearching: boolean;
}

/**
 * The rows of a folder, a page at a time. For a search, a usual mount is read whole; the server searches a large one.
 *
 * @param folder within the store, with a trailing slash; '' for all
 */
export function useGrid(store: Mount, text: string, folder: string): Grid {
  const query = withinMount(text, store);
  const { folder: candidate = folder, isPending: isLooking } = useProjectFolder(store, folder);
  const outer = useQuery({ ...layoutQuery(store, candidate), enabled: !isLooking });
  const split = splitPath(inProject(candidate, outer.data?.environments), folder);
  const scope = split.folder === '' ? { project: folder } : { project: candidate, within: split.rest };
  const { project } = scope;
  const mount = outer.isPending ? undefined : store;
  const { data: layout } = useQuery({ ...layoutQuery(store, project), enabled: mount !== undefined });
  const environments = useMemo(() => inProject(project, layout?.environments), [project, layout]);
  const typed = longestWord(query);
  const word = useSettled(typed);
  const browsed = usePages(mount, scope);
  const whole = usePages(typed === '' ? undefined : mount, { ...scope, isWhole: true });
  const { isLarge } = whole;
  const roots = [project, ...environments.map((each) => `${each.folder}/${scope.within ?? ''}`)];
  const searched = usePages(isLarge && word !== '' ? mount : undefined, { ...scope, text: belowFolders(word, roots) });
  // Until the server answers, what is here is searched.
  const isAnswered = isLarge && word !== '' && !searched.isPending;
  const isSearching =
    typed !== '' && (isLarge ? word !== typed || searched.isFetching : whole.isPending || whole.isPartial);
  const { listed, isPending, isPartial, more, error, retry } = isAnswered
    ? searched
    : whole.isPending
      ? browsed
      : whole;
  const isPaged = browsed.isPaged;
  const all = useMemo(() => gridOf(listed, environments, isPaged), [listed, environments, isPaged]);
  const rows = useMemo(() => found(all, query), [all, query]);
  const projects = useMemo(
    () =>
      [...new Set(listed.flatMap(({ path }) => projectOf(path) ?? []))].filter((each) => each.length > folder.length),
    [listed, folder],
  );
  useEffect(() => {
    if (isAnswered && rows.length < SCREEN) more();
  });
  return {
    isPending,
    isPartial,
    more,
    error,
    retry,
    isLarge: isLarge || browsed.isLarge,
    environments,
    projects,
    ownSecrets: environments.flatMap((each) => (listed.some(({ path }) => path === each.folder) ? each.folder : [])),
    folders: project === folder ? (layout?.folders.map((name) => folder + name) ?? []) : [],
    rows,
    all: all.length,
    isSearching,
  };
}
