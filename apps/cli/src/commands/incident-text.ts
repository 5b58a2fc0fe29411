import { titledTable } from '../output/table.ts';
import type { Data } from '@coffer/api-types';
import { copiesSection } from './synced-copies.ts';

type Rows = readonly Readonly<Record<string, string | number | boolean | null | undefined>>[];

/** What `sys/incidents/report` and `sys/incidents/respond` return, as far as the CLI reads it. */
export type IncidentReport = Report & {
  /** The CLI sets it if no secondary confirmed the response. */
  readonly unconfirmed?: boolean;
  /** The CLI sets it to the warnings about sites where revoked access may still work. */
  readonly other_sites?: readonly string[];
};

type Report = Data<'POST sys/incidents/report'>;

/** A heading and a table. @param columns the member that each column shows, by its title */
function section(title: string, rows: Rows, columns: Readonly<Record<string, string>>): string {
  if (rows.length === 0) return `${title}: none`;
  const shown = { ...columns, ...(rows.some(({ error }) => error) && { Error: 'error' }) };
  const cellOf = (row: Rows[number], member: string): string =>
    (member === 'path' || member === 'lease_id' ? String(row.namespace) : '') +
    String(row[member] ?? '').replaceAll(/\s*\n\s*/g, ' ');
  const cells = rows.map((row) => Object.values(shown).map((member) => cellOf(row, member)));
  return `${title}:\n${titledTable(Object.keys(shown), cells)}`;
}

const withoutCopies = (row: Report['secrets'][number]): Rows[number] => ({ ...row, synced_copies: undefined });

function exposedText({ still_exposed: rows, complete }: IncidentReport): string {
  if (rows.length === 0 && !complete) return 'Still exposed: unknown, since the report is incomplete';
  const shown = rows.map((row) => ({ ...row, type: row.operation ?? row.type, id: row.token_label ?? row.id }));
  const columns = { Type: 'type', Path: 'path', ID: 'id', Status: 'status', 'What to do': 'remedy' };
  return section(complete ? 'Still exposed' : 'Still exposed (the report is incomplete)', shown, columns);
}

function copiesText({ copies = [], hidden }: IncidentReport): readonly string[] {
  const rows = copies.map(({ type, namespace, path, keys, versions, status, error }) => {
    return { type, namespace, path, keys: keys?.join(', '), versions: versions?.join(', '), status, error };
  });
  const readers = copies.flatMap(({ namespace, path, readers = [] }) =>
    readers.map((reader) => ({ namespace, path, ...reader })),
  );
  const readerColumns = {
    Path: 'path',
    Client: 'client_name',
    Reads: 'count',
    Last: 'last_time',
    From: 'remote_address',
  };
  return [
    section('Copies', rows, { Type: 'type', Path: 'path', Keys: 'keys', Versions: 'versions', Status: 'status' }),
    ...(hidden > 0 ? [`Not listed, since you may not see them: ${String(hidden)}`] : []),
    ...(copies.some((copy) => copy.readers) ? [section('Readers', readers, readerColumns)] : []),
  ];
}

function tokenSections(report: IncidentReport): readonly string[] {
  const tokens = report.tokens.map((row) => ({ ...row, name: row.client_name ?? row.display_name }));
  const read = { Path: 'path', 'Last read': 'read_time', Status: 'status' };
  return [
    section('Tokens', tokens, {
      ...{ Token: 'label', Parent: 'parent', Type: 'type' },
      ...{ Name: 'name', Issued: 'issue_time', Status: 'status' },
    }),
    section('Leases', report.leases, { Lease: 'lease_id', Token: 'token_label', Status: 'status' }),
    section('Credentials', report.credentials, { Type: 'type', Path: 'path', ID: 'id', Status: 'status' }),
    section('Static roles', report.static_roles.map(withoutCopies), read),
    section('Secrets', report.secrets.map(withoutCopies), read),
  ];
}

/** What is still exposed, what the logs cover, and what a response acts on. */
export function summaryText(report: IncidentReport): string {
  const { copies = [], leases, other_sites: otherSites } = report;
  return [
    ...(otherSites ? [['Revoked access may still work on other sites:', ...otherSites].join('\n  * ')] : []),
    exposedText(report),
    section('Audit logs', report.nodes, {
      Node: 'node_id',
      Responded: 'responded',
      From: 'start_time',
      To: 'end_time',
    }),
    ...(report.subject_type === 'value'
      ? [section('Leases', leases, { Lease: 'lease_id', Status: 'status' })]
      : tokenSections(report)),
    ...(report.copies ? copiesText(report) : []),
    ...copiesSection([...report.static_roles, ...report.secrets, ...copies]),
  ].join('\n\n');
}

/** The report of a value has no requests. */
export function requestsText({ requests, subject_type: subject }: IncidentReport): readonly string[] {
  const columns = {
    ...{ Time: 'time', Token: 'token_label', Operation: 'operation', Path: 'path' },
    ...{ From: 'remote_address', Outcome: 'outcome', Node: 'node_id' },
  };
  return subject === 'value' ? [] : [section('Requests', requests, columns)];
}
