import type { Data } from '@coffer/api-types';
import { visibleLine } from '@coffer/kernel';
import { titledTable } from '../output/table.ts';
import { copiesSection } from './synced-copies.ts';

type WhoReport = Data<'GET sys/access/who'>;
type OfReport = Data<'GET sys/access/of'>;
type Row = WhoReport['rows'][number];
type Client = Pick<Row, 'type' | 'name' | 'namespace' | 'login' | 'tokens' | 'last_used'>;
type Column<Of> = readonly [title: string, cell: (row: Of) => string];

const DAY_MS = 86_400_000;
const UNUSED_DAYS = 30;

/** Cells are escaped in a pipe too, so that a name cannot forge a row of a saved report. */
function section<Of>(title: string, rows: readonly Of[], columns: readonly Column<NoInfer<Of>>[]): string {
  if (rows.length === 0) return `${visibleLine(title)}: none found`;
  const filled = columns.filter(([, cell]) => rows.some((row) => cell(row) !== ''));
  const titles = filled.map(([name]) => name);
  const cells = rows.map((row) => filled.map(([, cell]) => visibleLine(cell(row)) || '-'));
  return `${visibleLine(title)}:\n${titledTable(titles, cells)}`;
}

function grantText({ source, group, via, policy, namespace, line }: Row['grants'][number], row: Row): string {
  const holder = source === 'group' ? `group ${[...via, group].join(' > ')}` : source;
  const elsewhere = namespace === row.namespace ? '' : ` in ${namespace || 'root'}`;
  return `${policy}${line > 0 ? `:${String(line)}` : ''}${elsewhere} (${holder})`;
}

const conditionText = ({ description, capabilities }: Row['conditions'][number], row: Row): string =>
  capabilities.length < row.capabilities.length ? `${capabilities.join(',')}: ${description}` : description;

function lastUseText({ type, last_used: time, tokens }: Client, reportTime: string): string {
  if (time === undefined && (type === 'group' || type === 'agent')) return '';
  if (time === undefined) return tokens === 0 ? '! no live token' : '! not recorded';
  return useText(time, reportTime);
}

function lastReadText({ last_read: time, unread_since: since }: Row, reportTime: string): string {
  if (time !== undefined) return useText(time, reportTime);
  return since === undefined ? '' : `! not since ${dateOf(since)}`;
}

const dateOf = (time: string): string => time.slice(0, 'YYYY-MM-DD'.length);

function useText(time: string, reportTime: string): string {
  const days = Math.floor((Date.parse(reportTime) - Date.parse(time)) / DAY_MS);
  return days < UNUSED_DAYS ? dateOf(time) : `! ${String(days)} days ago`;
}

const CLIENT: readonly Column<Client>[] = [
  ['Client', ({ name, login }) => (login ? `${name} (${login})` : name)],
  ['Namespace', (row) => row.namespace],
];
const PATH: Column<Row> = ['Path', (row) => row.path];
const CAPABILITIES: Column<Row> = ['Capabilities', (row) => row.capabilities.join(',')];
const HOW: Column<WhoReport['escalations'][number]> = ['How', (row) => row.how];
const RULES: readonly Column<Row>[] = [
  ['Policy:line', (row) => row.grants.map((grant) => grantText(grant, row)).join(', ')],
  ['Conditions', (row) => row.conditions.map((condition) => conditionText(condition, row)).join('; ')],
];
const lastUse = (reportTime: string): Column<Client> => ['Last use', (row) => lastUseText(row, reportTime)];
const isDefault = ({ grants }: Row): boolean => grants.length > 0 && grants.every(({ policy }) => policy === 'default');
const accessTitle = (capability?: string): string => (capability ? `Access with "${capability}"` : 'Access');

const unknownSection = (unknown: readonly string[]): readonly string[] =>
  unknown.length === 0 ? [] : [['Unknown:', ...unknown.map(visibleLine)].join('\n  * ')];

export function whoText(report: WhoReport, capability?: string): string {
  const direct = report.rows.filter(({ path }) => path === report.path);
  const { folder } = report;
  const isBelow = ({ path }: Row): boolean => folder !== undefined && path.startsWith(folder);
  const related = report.rows.filter((row) => row.path !== report.path && !isBelow(row));
  const lastRead: Column<Row> = ['Last read', (row) => lastReadText(row, report.generated_time)];
  const columns = [CAPABILITIES, lastUse(report.generated_time), lastRead, ...RULES];
  return [
    section(`${accessTitle(capability)} to ${report.path}`, direct, [...CLIENT, ...columns]),
    ...(folder
      ? [
          section(`${accessTitle(capability)} to the secrets in ${folder}`, report.rows.filter(isBelow), [
            ...CLIENT,
            PATH,
            ...columns,
          ]),
        ]
      : []),
    ...(related.length > 0 ? [section('Related paths', related, [...CLIENT, PATH, ...columns])] : []),
    section('Could grant themselves access', report.escalations, [...CLIENT, HOW, PATH, ...RULES]),
    ...copiesSection([report]),
    ...unknownSection(report.unknown),
  ].join('\n\n');
}

export function ofText(report: OfReport, capability?: string): string {
  const common = report.rows.filter(isDefault);
  const own = report.rows.filter((row) => !isDefault(row));
  const client = report.logins.length > 1 ? CLIENT : [];
  const columns = [...client, PATH, CAPABILITIES, ...RULES];
  return [
    ...(report.disabled ? ['The entity is disabled: its logins and tokens are rejected.'] : []),
    section(`Logins of ${report.name}`, report.logins, [
      ...CLIENT,
      ['Token policies', (row) => row.token_policies.join(', ')],
      ['Identity policies', (row) => row.identity_policies.join(', ')],
      ['Tokens', (row) => String(row.tokens)],
      lastUse(report.generated_time),
    ]),
    ...(own.length > 0 || common.length === 0 ? [section(accessTitle(capability), own, columns)] : []),
    ...(common.length > 0 ? [section('Access by the default policy', common, columns)] : []),
    section('Could grant themselves access', report.escalations, [...client, HOW, PATH, ...RULES]),
    ...unknownSection(report.unknown),
  ].join('\n\n');
}
