import { useEffect, useState } from 'react';
import { keepsVersions } from '../api/mounts.ts';
import type { Mount } from '../api/mounts.ts';
import { nowMs } from '../clock.ts';
import { isUncertain, useCells } from './cells.ts';
import { FILTERS, cellsOf } from './grid.ts';
import type { FilterName, GridRow, Listed } from './grid.ts';
import { SCREEN } from './use-grid.ts';
import type { Grid } from './use-grid.ts';

/** Secrets that are checked just for the filters' counts: about a screen of them. */
const COUNTED_MAX = 100;
/** Secrets that a chosen filter checks before the user has to ask for more. */
const CHECK_STEP = 300;

export interface Filtered {
  /** The filters that apply to this folder and token. */
  readonly names: readonly FilterName[];
  /** Undefined unless every row is known to fit or not. */
  readonly countOf: (name: FilterName) => number | undefined;
  readonly shown: readonly GridRow[];
  /** Rows that the filter was applied to. */
  readonly checked: number;
  /** Those of them that may fit or not. */
  readonly unknown: number;
  readonly isChecking: boolean;
  /** Undefined if no rows are left. */
  readonly checkMore: (() => void) | undefined;
}

/** The first rows, as far as `budget` requests can check them. */
function within(rows: readonly (readonly Listed[])[], budget: number): readonly (readonly Listed[])[] {
  let left = budget;
  return rows.filter((cells) => (left -= cells.filter(isUncertain).length) >= 0);
}

/** Applies a filter. Without `scan`, that takes a request for each secret, so a long list is checked in steps. */
export function useFilter(store: Mount, grid: Grid, filter: FilterName): Filtered {
  const { rows, environments, isPartial, more } = grid;
  const [budget, setBudget] = useState(CHECK_STEP);
  const isFiltered = filter !== 'All';
  const isComplete = !isPartial && !grid.isPending && !grid.isSearching && grid.error === null;
  const affordable = within(
    isFiltered || isComplete ? rows.map((row) => cellsOf(row, environments)) : [],
    isFiltered ? budget : COUNTED_MAX,
  );
  const coversRows = affordable.length === rows.length;
  const checked = isFiltered || coversRows ? affordable : [];
  const wanted = checked.flat();
  const cells = useCells(store, wanted);
  const now = nowMs();
  const verdicts = (name: FilterName): readonly (boolean | undefined)[] =>
    checked.map((row) =>
      FILTERS[name](
        row.map((cell) => cells.get(cell.path) ?? cell),
        now,
      ),
    );
  const fits = verdicts(filter);
  const shown = isFiltered ? rows.filter((_, at) => fits[at]) : rows;
  const readsOn = isFiltered && coversRows && isPartial && !grid.isLarge && shown.length < SCREEN;
  useEffect(() => {
    if (readsOn) more();
  });
  const isLoaded = cells.size === wanted.length;
  const isUndated = isComplete && coversRows && isLoaded && [...cells.values()].every(({ updated }) => updated === '');
  const applies: Readonly<Record<FilterName, boolean>> = {
    All: true,
    'Missing in an environment': environments.length > 0,
    'Changed this week': keepsVersions(store) && !isUndated,
  };
  const checkMore = (): void => (coversRows ? more() : setBudget(budget + CHECK_STEP));
  return {
    names: (Object.keys(FILTERS) as FilterName[]).filter((name) => applies[name] || name === filter),
    countOf: (name) => {
      if (!isComplete) return undefined;
      if (name === 'All') return rows.length;
      const all = verdicts(name);
      return coversRows && !all.includes(undefined) ? all.filter(Boolean).length : undefined;
    },
    shown,
    checked: checked.length,
    unknown: fits.filter((fit) => fit === undefined).length,
    isChecking: !isLoaded || readsOn,
    checkMore: coversRows && !isPartial ? undefined : checkMore,
  };
}
