import type { ReactElement, ReactNode } from 'react';
import { isWithin, namespace, pageUrl, signInNamespace, trimNamespace } from '../../api/namespace.ts';
import { ago, moment } from '../../words/time.ts';
import type { Column } from '../incident/report-tables.tsx';
import type { Client, Row } from './access-api.ts';
import { isUnused } from './row-filter.ts';

/** A link to a page of any namespace, or plain text if the session cannot enter that namespace. */
function link(text: string, within: string, page: string, search: Record<string, string>): ReactNode {
  const target = trimNamespace(within);
  if (!isWithin(target, signInNamespace())) return text;
  return <a href={`${pageUrl(target, page)}&${new URLSearchParams(search).toString()}`}>{text}</a>;
}

const elsewhere = (path: string): string =>
  trimNamespace(path) === namespace() ? '' : ` in namespace ${trimNamespace(path) || 'root'}`;

function clientCell({ type, name, namespace: within, entity_id: id, login }: Client): ReactElement {
  const subject = type === 'entity' ? id : name;
  return (
    <>
      <b>{link(name, within, 'access', { name: subject })}</b>
      <small>{(login || type) + elsewhere(within)}</small>
    </>
  );
}

function grantCell(grant: Row['grants'][number], key: number): ReactElement {
  const { source, group, via, policy, namespace: within, line } = grant;
  const holder = link(group, within, 'access', { name: `group/${group}` });
  const text = line > 0 ? `${policy}, line ${String(line)}` : policy;
  return (
    <div key={key}>
      {link(text, within, `policies/${encodeURIComponent(policy)}`, { line: String(line) })}
      <small>
        {source === 'group' ? <>from group {holder}</> : `from the ${source}`}
        {via.length > 0 && ` through ${via.join(', ')}`}
        {elsewhere(within)}
      </small>
    </div>
  );
}

const capabilitiesCell = (row: Row): ReactElement => (
  <>
    <span className={row.capabilities.includes('deny') ? 'bad' : undefined}>{row.capabilities.join(', ')}</span>
    {row.conditions.map(({ description, capabilities }, key) => (
      <small key={key} className="warn">
        {capabilities.length < row.capabilities.length && `${capabilities.join(', ')}: `}
        {description}
      </small>
    ))}
    {row.last_read && <small title={moment(row.last_read)}>Last read {ago(row.last_read)}</small>}
    {row.unread_since && <small className="warn">Not read since {moment(row.unread_since)}</small>}
  </>
);

export const CLIENT: Column<Client> = ['Client', clientCell];
export const PATH: Column<Row> = ['Path', ({ path }) => <code>{path}</code>];
export const RULES: readonly Column<Row>[] = [
  ['Capabilities', capabilitiesCell],
  ['Policy', ({ grants }) => grants.map(grantCell)],
];

export const lastUse = (reportTime: string): Column<Client> => [
  'Last use',
  (row) => {
    const time = row.last_used && <span title={moment(row.last_used)}>{ago(row.last_used)}</span>;
    if (!isUnused(row, reportTime)) return time ?? '–';
    return <span className="condition-mark">{time ?? (row.tokens === 0 ? 'No live token' : 'Not recorded')}</span>;
  },
];
