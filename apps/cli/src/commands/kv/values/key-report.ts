import { compareValues, displayJson, displayKey } from '@coffer/secret-files';
import type { CheckedReference, KeyChange, Values } from '@coffer/secret-files';
import type { CommandContext } from '../../../command.ts';
import { titledTable } from '../../../output/table.ts';

/** A key as the commands print it. It has values only with `-show-values`, and only if they differ. */
export interface KeyReport {
  /** Its path within a folder; '' for the secret at the folder's own path. */
  readonly secret?: string;
  readonly key: string;
  readonly change: KeyChange['change'] | 'unknown';
  readonly reference?: CheckedReference['problem'];
  readonly from?: unknown;
  readonly to?: unknown;
}

/** Sorted. An undefined value is unknown. @param changes by default, of all keys */
export function reportKeys(
  { flags }: CommandContext,
  from: Values,
  to: Values,
  changes = compareValues(from, to),
): readonly KeyReport[] {
  return changes
    .toSorted((a, b) => (a.key < b.key ? -1 : 1))
    .map(({ key, change: compared }): KeyReport => {
      const isInBoth = compared === 'changed' || compared === 'unchanged';
      const change = isInBoth && (from[key] === undefined || to[key] === undefined) ? 'unknown' : compared;
      const isShown = flags.bool('show-values') && change !== 'unchanged';
      return {
        key,
        change,
        ...(isShown && change !== 'added' && from[key] !== undefined && { from: from[key] }),
        ...(isShown && change !== 'removed' && to[key] !== undefined && { to: to[key] }),
      };
    });
}

/** @param valueTitles of the columns for `from` and `to` */
export function printKeys(
  { flags, print }: CommandContext,
  keys: readonly KeyReport[],
  valueTitles: readonly [string, string],
  describe: (report: KeyReport) => string,
): void {
  const hasSecrets = keys.some(({ secret }) => secret !== undefined);
  const titles = [
    ...(hasSecrets ? ['Secret'] : []),
    'Key',
    'Status',
    ...(flags.bool('show-values') ? valueTitles : []),
  ];
  const cell = (value: unknown): string => (value === undefined ? '' : displayJson(value));
  const rows = keys.map((report) => {
    const secret = hasSecrets ? [displayJson(report.secret || '.').slice(1, -1)] : [];
    return [...secret, displayKey(report.key), describe(report), cell(report.from), cell(report.to)].slice(
      0,
      titles.length,
    );
  });
  if (rows.length > 0) print.line(`${titledTable(titles, rows)}\n`);
}
