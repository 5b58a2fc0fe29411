import { useQuery } from '@tanstack/react-query';
import { useEffect, useMemo } from 'react';
import type { Mount } from '../api/mounts.ts';
import { useSettled } from '../parts/use-settled.ts';
import { splitPath } from './environments.ts';
import type { Environment } from './environments.ts';
import { found, gridOf, inFolder, longestWord } from './grid.ts';
import type { GridRow } from './grid.ts';
import { layoutQuery } from './layout.ts';
import { useListed, useSearched } from './use-listed.ts';
import type { ListedSecrets } from './use-listed.ts';

/** As many rows as a large screen shows. */
const SCREEN = 50;
const NONE: readonly Environment[] = [];

export interface Grid extends Omit<ListedSecrets, 'listed'> {
  readonly environments: readonly Environment[];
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
  const { data: layout } = useQuery(layoutQuery(store));
  const environments = layout?.environments ?? NONE;
  const whole = useListed(store);
  const { isLarge } = whole;
  const typed = longestWord(query) || splitPath(environments, folder).rest;
  const word = useSettled(typed);
  const searched = useSearched(store, isLarge ? word : '');
  // Until the server answers, what is here is searched.
  const isAnswered = isLarge && word !== '' && typed !== '' && !searched.isPending;
  const isSearching = isLarge && typed !== '' && (word !== typed || searched.isFetching);
  const { listed, isPending, isPartial, more, error, retry } = isAnswered ? searched : whole;
  const all = useMemo(() => gridOf(listed, environments, whole.isPartial), [listed, environments, whole.isPartial]);
  const rows = useMemo(() => found(inFolder(all, folder), query), [all, folder, query]);
  useEffect(() => {
    if ((isAnswered || (folder !== '' && !isSearching)) && isPartial && rows.length < SCREEN) more();
  });
  return { isPending, isPartial, more, error, retry, isLarge, environments, rows, all: all.length, isSearching };
}
