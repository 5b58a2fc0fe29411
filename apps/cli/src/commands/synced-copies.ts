import type { Data } from '@coffer/api-types';
import { visibleLine } from '@coffer/kernel';
import { titledTable } from '../output/table.ts';

type Secret = Pick<Data<'POST sys/internal/audit/secret-readers'>, 'synced_copies'> & {
  readonly namespace?: string;
  readonly path: string;
};

/** The section of a report that names the synced copies of its secrets, if there are any. */
export function copiesSection(secrets: readonly Secret[]): readonly string[] {
  const rows = secrets.flatMap(({ namespace = '', path, synced_copies: copies = [] }) =>
    copies.map((copy) =>
      [namespace + path, copy.destination, copy.external_names.join(', '), copy.sync_status].map(visibleLine),
    ),
  );
  if (rows.length === 0) return [];
  return [`Synced copies:\n${titledTable(['Path', 'Destination', 'External names', 'Status'], rows)}`];
}
