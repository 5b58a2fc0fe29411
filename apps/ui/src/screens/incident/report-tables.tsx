import { useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { OUTCOME_LABELS } from '../../audit/audit-log.ts';
import { count, momentExactly } from '../../words/time.ts';
import { statusOf } from '../admin/sync-health.ts';
import type { IncidentReport, Located, Result } from './incident-api.ts';

const PAGE = 50;

const STATUS_LABELS: Readonly<Record<string, string>> = {
  active: 'Active',
  revoked: 'Revoked',
  inactive: 'Expired or revoked',
  unknown: 'May still be valid',
  irrevocable: 'Cannot be revoked',
  rotated: 'Rotated',
  manual: 'Rotate manually',
  exposed: 'Marked as exposed',
  replaced: 'All values changed',
  dismissed: 'Dismissed',
  'not-found': 'Moved or deleted',
};
const NEEDS_ACTION: ReadonlySet<string> = new Set([
  'active',
  'unknown',
  'irrevocable',
  'pending',
  'manual',
  'exposed',
  'not-found',
]);

/** `wide` columns are left out in a narrow window. */
export type Column<Row> = readonly [title: string, cell: (row: Row) => ReactNode, className?: 'wide' | 'status'];

const statusColumn = (pending = ''): Column<Result> => [
  'Status',
  ({ status, error }) =>
    status === 'failed' ? (
      <span className="bad">Failed: {error}</span>
    ) : (
      <span className={NEEDS_ACTION.has(status) ? 'warn' : ''}>{STATUS_LABELS[status] ?? pending}</span>
    ),
  'status',
];
const PATH: Column<Located> = ['Path', ({ namespace, path }) => <code>{namespace + path}</code>];
const timeOf = (time: string | null): string => (time === null ? '–' : momentExactly(time));
const LAST_READ: Column<{ readonly read_time: string }> = ['Last read', (row) => timeOf(row.read_time), 'wide'];

export const capitalized = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);
export const typeLabel = (type: string): string => capitalized(type.replaceAll('-', ' ').replace(/ id$/, ' ID'));

interface SectionProps<Row> {
  readonly title: string;
  readonly rows: readonly Row[];
  readonly columns: readonly Column<NoInfer<Row>>[];
}

/** A titled table that shows more rows on request. */
export function Section<Row>({ title, rows, columns }: SectionProps<Row>): ReactElement | null {
  const [shown, setShown] = useState(PAGE);
  if (rows.length === 0) return null;
  return (
    <section aria-label={title}>
      <h2>{title}</h2>
      <table>
        <thead>
          <tr>
            {columns.map(([name, , className]) => (
              <th key={name} className={className}>
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, shown).map((row, index) => (
            <tr key={index}>
              {columns.map(([name, cell, className]) => (
                <td key={name} className={className} data-label={name}>
                  {cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > shown && (
        <p className="foot">
          <button type="button" className="button" onClick={() => setShown(shown * 4)}>
            Show more {title.toLowerCase()}
          </button>{' '}
          {shown.toLocaleString('en-GB')} of {rows.length.toLocaleString('en-GB')}
        </p>
      )}
    </section>
  );
}

type Synced = Pick<IncidentReport['secrets'][number], 'path' | 'synced_copies'> & { readonly namespace?: string };

/** The copies of a report's secrets at sync destinations. */
export const SyncedCopies = ({ secrets }: { readonly secrets: readonly Synced[] }): ReactElement => (
  <Section
    title="Synced copies"
    rows={secrets.flatMap(({ namespace = '', path, synced_copies: copies = [] }) =>
      copies.map((copy) => ({ namespace, path, ...copy })),
    )}
    columns={[
      PATH,
      ['Destination', (row) => row.destination],
      ['External names', (row) => <code>{row.external_names.join(', ')}</code>],
      ['Status', (row) => statusOf(row.sync_status)[1], 'wide'],
    ]}
  />
);

type Copy = IncidentReport['copies'][number];

const copyStatus: Column<Copy> = [
  'Status',
  (row) =>
    row.status === 'replaced'
      ? 'Replaced'
      : statusColumn(row.type === 'secret' ? 'To be marked' : 'To be rotated')[1](row),
  'status',
];

/** Where a leaked value is, and the clients that read it there. */
const Copies = ({ report: { copies = [], hidden } }: { readonly report: IncidentReport }): ReactElement => (
  <>
    <Section
      title="Copies"
      rows={copies}
      columns={[
        PATH,
        ['Keys', (row) => <code>{row.keys?.join(', ')}</code>],
        ['Versions', (row) => row.versions?.join(', '), 'wide'],
        copyStatus,
      ]}
    />
    {hidden > 0 && <p className="hint">Not listed: {count(hidden, 'item')} that you may not see.</p>}
    <Section
      title="Readers"
      rows={copies.flatMap(({ namespace, path, readers = [] }) => readers.map((row) => ({ namespace, path, ...row })))}
      columns={[
        PATH,
        ['Client', (row) => row.client_name],
        ['Reads', (row) => row.count, 'wide'],
        ['Last read', (row) => timeOf(row.last_time), 'wide'],
        ['Client address', (row) => row.remote_address, 'wide'],
      ]}
    />
  </>
);

/** The lists of a report; empty ones are left out. */
export const ReportTables = ({ report }: { readonly report: IncidentReport }): ReactElement => (
  <>
    <Section
      title="Still exposed"
      rows={report.still_exposed ?? []}
      columns={[
        ['Type', (row) => typeLabel(row.operation ?? row.type), 'status'],
        ['Item', (row) => <code>{`${row.namespace}${row.path} ${row.id}`.trim()}</code>],
        [
          'What to do',
          ({ status, remedy }) => (
            <span className={status === 'failed' ? 'bad' : 'warn'}>
              {status === 'needs-review' ? `Needs review: ${remedy}` : capitalized(remedy)}
            </span>
          ),
        ],
      ]}
    />
    <Section
      title="Audit log coverage"
      rows={report.nodes}
      columns={[
        ['Node', (row) => row.node_id],
        ['From', (row) => (row.responded ? timeOf(row.start_time) : <span className="bad">Did not respond</span>)],
        ['To', (row) => timeOf(row.end_time)],
      ]}
    />
    <Section
      title="Tokens"
      rows={report.tokens}
      columns={[
        ['Token', (row) => row.label, 'status'],
        ['Name', (row) => row.client_name ?? row.display_name],
        ['Created by', (row) => row.parent, 'wide'],
        ['Type', (row) => row.type, 'wide'],
        ['Issued', (row) => timeOf(row.issue_time), 'wide'],
        statusColumn(),
      ]}
    />
    <Section
      title="Leases"
      rows={report.leases}
      columns={[
        ['Lease', (row) => <code>{row.namespace + row.lease_id}</code>],
        ['Token', (row) => row.token_label, 'wide'],
        statusColumn(),
      ]}
    />
    <Section
      title="Credentials"
      rows={report.credentials ?? []}
      columns={[
        ['Type', (row) => typeLabel(row.type), 'status'],
        PATH,
        ['ID', (row) => <code>{row.id}</code>, 'wide'],
        statusColumn(),
      ]}
    />
    <Section
      title="Static roles"
      rows={report.static_roles}
      columns={[PATH, LAST_READ, statusColumn('To be rotated')]}
    />
    <Section title="Secrets" rows={report.secrets} columns={[PATH, LAST_READ, statusColumn('To be marked')]} />
    <Copies report={report} />
    <SyncedCopies secrets={[...report.static_roles, ...report.secrets, ...(report.copies ?? [])]} />
    <Section
      title="Requests"
      rows={report.requests}
      columns={[
        ['Time', (row) => timeOf(row.time), 'wide'],
        ['Token', (row) => row.token_label, 'wide'],
        ['Operation', (row) => row.operation],
        PATH,
        ['Client address', (row) => row.remote_address, 'wide'],
        ['Node', (row) => row.node_id, 'wide'],
        ['Outcome', (row) => OUTCOME_LABELS[row.outcome], 'status'],
      ]}
    />
  </>
);
