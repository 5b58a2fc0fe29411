import type { PartReport, Staying, VerificationReport } from '@coffer/import';
import { visibleLine } from '@coffer/kernel';

/** Names and reasons come from another server, which may be anybody's. */
const TEXT_LENGTH_MAX = 300;
/** Kinds of things that are listed of one part. */
const KINDS_MAX = 50;
/** Of each table of a verification. */
const ROWS_MAX = 200;

/** A text of the source that is safe to show, and to keep. */
export function boundedText(text: string): string {
  const visible = visibleLine(text.slice(0, TEXT_LENGTH_MAX));
  return text.length > TEXT_LENGTH_MAX ? `${visible} …` : visible;
}

function boundedKinds(all: readonly Staying[]): readonly Staying[] {
  const first = all.slice(0, KINDS_MAX).map((kind) => ({ ...kind, what: boundedText(kind.what) }));
  const rest = all.slice(KINDS_MAX);
  if (rest.length === 0) return first;
  const count = rest.reduce((sum, each) => sum + each.count, 0);
  return [...first, { what: 'entries of other kinds', count, why: '"coffer operator import -dry-run" lists them' }];
}

/** The report of a part, of a length that a page can show. */
export const boundedReport = ({ name, stays, unneeded, conflicts = [], ...rest }: PartReport): PartReport => ({
  ...rest,
  name: boundedText(name),
  stays: boundedKinds(stays),
  unneeded: boundedKinds(unneeded),
  ...(conflicts.length > 0 && {
    conflicts: conflicts.slice(0, KINDS_MAX).map(({ object, reason }) => ({ object: boundedText(object), reason })),
  }),
});

/** The same for a verification. */
export const boundedVerification = ({ result, tables }: VerificationReport): VerificationReport => ({
  result,
  tables: tables.map(({ rows, omitted, ...rest }) => ({
    ...rest,
    rows: rows
      .slice(0, ROWS_MAX)
      .map((row) => row.map((cell) => (typeof cell === 'string' ? boundedText(cell) : cell))),
    omitted: omitted + Math.max(0, rows.length - ROWS_MAX),
  })),
});
