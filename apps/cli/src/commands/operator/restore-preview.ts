/* The output of `operator raft snapshot restore -dry-run`. */
import type { Data } from '@coffer/api-types';
import { visibleLine } from '@coffer/kernel';
import type { CommandContext } from '../../command.ts';
import { titledTable } from '../../output/table.ts';

export type RestorePreview = Data<'POST sys/storage/raft/snapshot-dry-run'>;
type PreviewedObject = RestorePreview['objects'][number];

const HEADINGS: Readonly<Record<PreviewedObject['outcome'], string>> = {
  kept: 'Would be kept',
  repeated: 'Would be repeated',
  not_repeated: 'Would not be repeated',
  rolled_back: 'Would be rolled back, like all other data',
  left_behind: 'Would be left behind in other systems',
};

function rowOf({ kind, namespace, mount, name, details = {} }: PreviewedObject): readonly string[] {
  const names = Object.entries(details).map(
    ([key, value]) => `${key}=${typeof value === 'string' ? value : JSON.stringify(value)}`,
  );
  return [kind, namespace + mount, name, names.join(' ')].map(visibleLine);
}

/** Prints one table for each outcome that occurs. */
export function printPreview({ print }: CommandContext, preview: RestorePreview): void {
  if (print.value(preview)) return;
  const { objects, omitted_count: omittedCount, warning, complete, usable } = preview;
  print.line('Dry run: nothing was changed.');
  for (const [outcome, ofOutcome] of Map.groupBy(objects, (object) => object.outcome))
    print.line(`\n${HEADINGS[outcome]}:\n${titledTable(['Kind', 'Mount', 'Name', 'Details'], ofOutcome.map(rowOf))}`);
  if (omittedCount > 0) print.line(`\n${String(omittedCount)} more are not listed.`);
  if (warning) print.line(`\nThe restore would report: ${visibleLine(warning)}`);
  if (!usable) print.line('\nThe restored data would not be usable.');
  print.line(complete ? '\nAll revoked credentials would stay revoked.' : '\nA revoked credential may be valid again.');
}
