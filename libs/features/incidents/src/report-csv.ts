import { csvCell } from '@coffer/kernel';
import type { IncidentReport } from './incident-report.ts';
import { NEEDS_REVIEW } from './still-exposed.ts';

const COLUMNS = [
  ...['record', 'time', 'end_time', 'node_id', 'token_label', 'parent', 'type', 'display_name', 'entity_id'],
  ...['operation', 'namespace', 'path', 'lease_id', 'status', 'remote_address', 'request_id', 'detail', 'client_name'],
] as const;

type Row = Partial<Record<(typeof COLUMNS)[number], string | null | undefined>>;

const detailOf = (...texts: readonly (string | undefined)[]): string => texts.filter(Boolean).join(': ');

/** The whole report as one table (RFC 4180). The column `record` tells the kind of each row. */
export function reportCsv(report: IncidentReport): string {
  const rows: readonly Row[] = [
    {
      record: 'report',
      time: report.generated_time,
      type: report.subject_type,
      status: report.complete ? 'complete' : 'incomplete',
      detail: report.device === '' ? 'no audit device' : `audit device ${report.device}`,
    },
    ...report.still_exposed.map((row) => ({
      ...row,
      record: row.status === NEEDS_REVIEW ? 'needs_review' : 'still_exposed',
      detail: detailOf(row.id, row.remedy),
    })),
    ...report.warnings.map((detail) => ({ record: 'warning', detail })),
    ...report.nodes.map(({ node_id, responded, start_time: time, end_time }) => {
      return { record: 'node', node_id, time, end_time, status: responded ? 'responded' : 'no response' };
    }),
    ...report.tokens.map((row) => {
      const { label, issue_time: time, expire_time: end_time, error: detail } = row;
      return { ...row, record: 'token', token_label: label, time, end_time, detail };
    }),
    ...report.leases.map((row) => ({ ...row, record: 'lease', detail: row.error })),
    ...report.credentials.map((row) => ({
      ...row,
      record: 'credential',
      time: row.issue_time,
      detail: detailOf(row.id, row.error),
    })),
    ...report.static_roles.map((row) => ({ ...row, record: 'static_role', time: row.read_time, detail: row.error })),
    ...report.secrets.map((row) => ({ ...row, record: 'secret', time: row.read_time, detail: row.error })),
    ...report.copies.map((row) => ({ ...row, record: 'copy', detail: detailOf(row.keys?.join(', '), row.error) })),
    ...report.copies.flatMap(({ namespace, path, readers = [] }) =>
      readers.map((reader) => {
        return { ...reader, record: 'reader', namespace, path, time: reader.last_time, detail: String(reader.count) };
      }),
    ),
    ...(report.hidden > 0 ? [{ record: 'hidden', detail: String(report.hidden) }] : []),
    ...[...report.static_roles, ...report.secrets, ...report.copies].flatMap(
      ({ namespace, path, synced_copies: copies = [] }) =>
        copies.map(({ destination, external_names: names, sync_status: status }) => {
          return { record: 'synced_copy', namespace, path, status, detail: detailOf(destination, names.join(', ')) };
        }),
    ),
    ...report.requests.map((row) => ({ ...row, record: 'request', status: row.outcome })),
  ];
  const lines = rows.map((row) => COLUMNS.map((column) => csvCell(row[column] ?? '')).join(','));
  return `${[COLUMNS.join(','), ...lines].join('\r\n')}\r\n`;
}
