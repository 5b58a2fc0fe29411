import type { Conflict, NamedResult, PartReport } from '@coffer/import';
import { visibleLine } from '@coffer/kernel';
import type { CommandContext } from '../../command.ts';
import { titledTable } from '../../output/table.ts';

/** Rejections and warnings that are shown of each part, unless `-details` asks for all. */
const SHOWN_MAX = 20;

type Rows = readonly (readonly string[])[];

const rowsOf = (reports: readonly PartReport[], which: 'stays' | 'unneeded'): Rows =>
  reports.flatMap(({ name, [which]: all }) =>
    all.map(({ what, count, why, remedy }) => [name, what, String(count), remedy ? `${why}. Remedy: ${remedy}` : why]),
  );

function noteOf({ cameAt, skipped, changes }: PartReport): string {
  if (cameAt === undefined) return 'new';
  if (skipped) return `imported at ${cameAt} without a record of its objects: skipped, unless you use -overwrite`;
  return `imported at ${cameAt}: ${changes ? 'changed' : 'unchanged'} in the source`;
}

/** What an import is going to do. */
export function showReport({ print, flags }: CommandContext, reports: readonly PartReport[]): void {
  const show = (title: string, titles: readonly string[], rows: Rows): void =>
    print.line(`\n${title}:\n\n${titledTable(['Component', ...titles], rows)}`);
  const comes = reports.flatMap((report) =>
    Object.entries(report.comes).map(([what, count]) => [report.name, what, String(count), noteOf(report)]),
  );
  if (comes.length === 0) print.line('There is nothing to import.');
  else show('Imported from the source', ['What', 'Count', 'Note'], comes);
  const changes = reports.flatMap(({ name, changes: counts }) =>
    counts ? [[name, ...[counts.create, counts.update, counts.delete].map(String)]] : [],
  );
  if (changes.length > 0 && reports.some(({ cameAt }) => cameAt !== undefined))
    show('Changes since the last import', ['Create', 'Update', 'Delete'], changes);
  const [stays, unneeded] = [rowsOf(reports, 'stays'), rowsOf(reports, 'unneeded')];
  if (stays.length === 0) print.line('\nNothing is left out of the import.');
  // Scripts look for the first two words.
  else show('Stays behind (not imported)', ['What', 'Count', 'Consequence and remedy'], stays);
  if (unneeded.length === 0) return;
  if (flags.bool('details')) show('Not needed', ['What', 'Count', 'Why'], unneeded);
  else
    print.line(`\n${String(unneeded.length)} kinds of internal entries are not needed in Coffer. -details lists them.`);
}

export function showConflicts({ print }: CommandContext, conflicts: readonly Conflict[]): void {
  print.error('\nConflicts with changes made in Coffer:');
  for (const { object, reason } of conflicts) print.error(visibleLine(`  ${object}: ${reason}`));
}

/** @param parts those that a running source changed during the import */
export function showChangedParts({ print }: CommandContext, parts: readonly string[]): void {
  print.error(
    `\nThe copy is incomplete, because the source changed during the import: ${visibleLine(parts.join(', '))}. ` +
      'Stop writes to the source, and run the import again. Until then, the cut-over is rejected.',
  );
}

function showList({ print, flags }: CommandContext, title: string, lines: readonly string[]): void {
  if (lines.length === 0) return;
  print.error(`\n${title}:`);
  const shown = flags.bool('details') ? lines : lines.slice(0, SHOWN_MAX);
  for (const line of shown) print.error(`  ${line}`);
  if (shown.length < lines.length)
    print.error(`  and ${String(lines.length - shown.length)} more, which -details lists`);
}

/** What an import has done, or a dry run found that it would do. */
export function showResults(context: CommandContext, results: readonly NamedResult[], journal: string): void {
  const { print } = context;
  const rows = results
    .map(({ name, made, there, failures, updated, deleted }) => [
      name,
      ...[made, there, failures.length, updated, deleted].map(String),
    ])
    .filter(([, ...counts]) => counts.some((count) => count !== '0'));
  const titles = ['Component', 'New', 'Existing', 'Rejected', 'Updated', 'Deleted'];
  print.line(rows.length > 0 ? `\n${titledTable(titles, rows)}` : '\nThere was nothing left to import.');
  const rejected = results.filter(({ failures }) => failures.length > 0);
  for (const { name, warnings } of results) {
    const lines = warnings.map(({ object, message }) => visibleLine(`${object}: ${message}`));
    showList(context, `Imported with warnings in ${name}`, lines);
  }
  for (const { name, failures } of rejected) {
    const lines = failures.map(({ path, object = path, reason }) => `${object}: ${reason}`);
    showList(context, `Rejected in ${name}`, lines);
  }
  if (rejected.length > 0)
    print.error(
      '\nFix the causes and run the import again: it retries what was rejected or held back. To accept a component ' +
        `as it is, for example after you rewrote its policies, first run: ${context.program} write ${journal} part="COMPONENT"`,
    );
}
