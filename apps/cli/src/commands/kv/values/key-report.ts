import { compareValues, displayJson, displayKey } from '@coffer/secret-files';
import type { KeyChange, Values } from '@coffer/secret-files';
import type { CommandContext } from '../../../command.ts';
import { titledTable } from '../../../output/table.ts';

/** A key as the commands print it. It has values only with `-show-values`, and only if they differ. */
export interface KeyReport extends KeyChange {
  readonly from?: unknown;
  readonly to?: unknown;
}

/** Sorted. @param changes by default, of all keys */
export function reportKeys(
  { flags }: CommandContext,
  from: Values,
  to: Values,
  changes = compareValues(from, to),
): readonly KeyReport[] {
  return changes
    .toSorted((a, b) => (a.key < b.key ? -1 : 1))
    .map(({ key, change }) => {
      const isShown = flags.bool('show-values') && change !== 'unchanged';
      return {
        key,
        change,
        ...(isShown && change !== 'added' && { from: from[key] }),
        ...(isShown && change !== 'removed' && { to: to[key] }),
      };
    });
}

/** @param valueTitles of the columns for `from` and `to` */
export function printKeys(
  { flags, print }: CommandContext,
  keys: readonly KeyReport[],
  valueTitles: readonly [string, string],
  describe = (change: KeyChange['change']): string => change,
): void {
  const titles = ['Key', 'Status', ...(flags.bool('show-values') ? valueTitles : [])];
  const cell = (value: unknown): string => (value === undefined ? '' : displayJson(value));
  const rows = keys.map(({ key, change, from, to }) =>
    [displayKey(key), describe(change), cell(from), cell(to)].slice(0, titles.length),
  );
  if (rows.length > 0) print.line(`${titledTable(titles, rows)}\n`);
}
