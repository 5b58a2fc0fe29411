import { useEffect, useMemo } from 'react';
import { useQuery } from '@tanstack/react-query';
import type { Mount } from '../api/mounts.ts';
import { useSettled } from '../parts/use-settled.ts';
import { inProject, projectOf, projectsOf, splitPath } from './environments.ts';
import type { Environment } from './environments.ts';
import { found, gridOf, inFolder, longestWord } from './grid.ts';
import type { GridRow } from './grid.ts';
import { layoutQuery } from './layout.ts';
import { useListed, useSearched } from './use-listed.ts';
import type { ListedSecrets } from './use-listed.ts';

/** As many rows as a large screen shows. */
const SCREEN = 50;

export interface Grid extends Omit<ListedSecrets, 'listed'> {
  readonly environments: readonly Environment[];
  /** Folders further down that have environments of their own. */
  readonly projects: readonly string[];
  /** Rows that fit what is searched for. */
  readonly rows: readonly GridRow[];
  /** Rows that were looked at. */
  readonly all: number;
  /** The server still looks for what was typed. */
  readonly isSearching: boolean;
}

/**
 * The rows of a store: a usual one is searched here, where it is whole, and a large one by the server.
 *
 * @param folder within the store, with a trailing slash; '' for all
 */
export function useGrid(store: Mount, query: string, folder: string): Grid {
  const candidate = projectOf(folder) ?? folder;
  const project = useQuery(layoutQuery(store, candidate)).data?.environments.length ? candidate : '';
  const { data: layout } = useQuery(layoutQuery(store, project));
  const environments = useMemo(() => inProject(project, layout?.environments), [project, layout]);
  const whole = useListed(store, true, project);
  const { isLarge } = whole;
  const typed = longestWord(query) || (folder === project ? '' : splitPath(environments, folder).rest);
  const word = useSettled(typed);
  const searched = useSearched(store, isLarge ? word : '', project);
  // Until the server answers, what is here is searched.
  const isAnswered = isLarge && word !== '' && typed !== '' && !searched.isPending;
  const isSearching = isLarge && typed !== '' && (word !== typed || searched.isFetching);
  const { listed, isPending, isPartial, more, error, retry } = isAnswered ? searched : whole;
  const all = useMemo(() => gridOf(listed, environments, whole.isPartial), [listed, environments, whole.isPartial]);
  const rows = useMemo(() => found(inFolder(all, folder), query), [all, folder, query]);
  const projects = useMemo(
    () => projectsOf(listed.map(({ path }) => path)).filter((each) => each !== folder && each.startsWith(folder)),
    [listed, folder],
  );
  useEffect(() => {
    if ((isAnswered || (folder !== '' && !isSearching)) && isPartial && rows.length < SCREEN) more();
  });
  return {
    isPending,
    isPartial,
    more,
    error,
    retry,
    isLarge,
    environments,
    projects,
    rows,
    all: all.length,
    isSearching,
  };
}
