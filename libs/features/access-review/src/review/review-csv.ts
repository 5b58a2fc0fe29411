import { csvCell, mapSharing } from '@coffer/kernel';
import type { OfReport, Row, RowGrant, WhoReport } from './review-schema.ts';

const COLUMNS = [
  ...['record', 'type', 'name', 'namespace', 'entity_id', 'login', 'path', 'capabilities', 'conditions', 'grants'],
  ...['tokens', 'last_used', 'last_read', 'unread_since', 'detail'],
] as const;

const line = (cells: Partial<Record<(typeof COLUMNS)[number], string | number | undefined>>): string =>
  COLUMNS.map((column) => csvCell(String(cells[column] ?? ''))).join(',');

const grantText = ({ source, group, via, namespace, policy, line: at }: RowGrant): string =>
  `policy ${namespace}${policy}, line ${String(at)}, from ${source} ${[...via, group].join(' > ')}`.trimEnd();

const rowLine = (record: string, row: Row, detail?: string): string =>
  line({
    ...row,
    record,
    detail,
    capabilities: row.capabilities.join(' '),
    conditions: row.conditions.map((one) => `${one.capabilities.join(' ')}: ${one.description}`).join('; '),
    grants: row.grants.map(grantText).join('; '),
  });

/** The whole report as one table (RFC 4180). The column `record` tells the kind of each row. */
export async function reviewCsv(report: WhoReport | OfReport): Promise<string> {
  const copies = 'synced_copies' in report ? report.synced_copies : [];
  const lines = [
    COLUMNS.join(','),
    line({ ...report, record: 'report', detail: report.generated_time }),
    ...(await mapSharing(report.rows, (row) => rowLine('access', row))),
    ...(await mapSharing(report.escalations, (row) => rowLine('escalation', row, row.how))),
    ...copies.map(({ destination: name, external_names: names, sync_status: detail }) =>
      line({ record: 'synced_copy', name, path: names.join(' '), detail }),
    ),
    ...report.unknown.map((detail) => line({ record: 'unknown', detail })),
  ];
  return `${lines.join('\r\n')}\r\n`;
}
