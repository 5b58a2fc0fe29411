import { useDeferredValue, useState } from 'react';
import type { ReactElement } from 'react';
import { askText } from '../../api/ask.ts';
import { useMayTry } from '../../api/capabilities.ts';
import { ExportButtons } from '../../parts/export-buttons.tsx';
import { Search } from '../../parts/search.tsx';
import { noMatch } from '../../words/searched.ts';
import { count } from '../../words/time.ts';
import { useClientName } from '../identity/search-api.ts';
import { Section, SyncedCopies, capitalized } from '../incident/report-tables.tsx';
import { OF, WHO, useReport } from './access-api.ts';
import type { Report, Row, Subject } from './access-api.ts';
import { CLIENT, PATH, RULES, lastUse } from './columns.tsx';
import { ReportStatus } from './report-status.tsx';
import { isUnused, matches } from './row-filter.ts';

const UNFOLDED_MAX = 5;

const isDefault = ({ grants }: Row): boolean => grants.length > 0 && grants.every(({ policy }) => policy === 'default');
const clients = (rows: readonly Row[]): string =>
  count(new Set(rows.map((row) => row.entity_id || `${row.namespace} ${row.name}`)).size, 'client');

/** Whether a row is for the values in the folder that has the secret's name. */
const isBelow = ({ path }: Row, folder: string | undefined): boolean => folder !== undefined && path.startsWith(folder);

function summaryOf(report: Report, name: string): string {
  if ('path' in report) {
    const direct = clients(report.rows.filter((row) => row.path === report.path || isBelow(row, report.folder)));
    const below = report.folder === undefined ? '' : ' or the secrets below it';
    const others = report.escalations.length > 0 ? `, and ${clients(report.escalations)} that could grant it` : '';
    return `Found ${direct} with access to ${report.path}${below}${others}.`;
  }
  const found = `Found rules on ${count(new Set(report.rows.map(({ path }) => path)).size, 'path')} for ${name}.`;
  return report.disabled ? `${found} The entity is disabled: its logins and tokens are rejected.` : found;
}

/** The report on a path or a client, with its filters and exports. */
export function AccessReport({ subject }: { readonly subject: Subject }): ReactElement {
  const route = 'path' in subject ? WHO : OF;
  const mayTry = useMayTry(route, 'read', 'sudo');
  const query = useReport(subject, mayTry === true);
  const [typed, setTyped] = useState('');
  const filter = useDeferredValue(typed);
  const [isUnusedOnly, setUnusedOnly] = useState(false);
  const name = useClientName(query.data && 'name' in query.data ? query.data : undefined) ?? '';
  if (!query.isSuccess)
    return <ReportStatus route={route} operation="read" isDenied={mayTry === false} query={query} />;
  const report = query.data;
  const isShown = (row: Row): boolean =>
    matches(row, filter) && (!isUnusedOnly || isUnused(row, report.generated_time));
  const shown = { ...report, rows: report.rows.filter(isShown), escalations: report.escalations.filter(isShown) };
  const hidden = report.rows.length + report.escalations.length - shown.rows.length - shown.escalations.length;
  const csv = (): Promise<string> =>
    'path' in subject
      ? askText('GET sys/access/who', { path: subject.path, format: 'csv' })
      : askText('GET sys/access/of', { name: subject.name, format: 'csv' });
  return (
    <div className="access-report">
      <div className="bar">
        <Search label="Filter rows" text={typed} type={setTyped} />
        <label className="check">
          <input type="checkbox" checked={isUnusedOnly} onChange={(event) => setUnusedOnly(event.target.checked)} />
          No use recorded in 30 days
        </label>
        <span className="row">
          <ExportButtons kind="access" report={report} csv={csv} />
        </span>
      </div>
      <p role="status">
        {summaryOf(report, name)} {hidden > 0 && `The filter hides ${count(hidden, 'row')}. Exports have all rows.`}
      </p>
      <details open={report.unknown.length <= UNFOLDED_MAX}>
        <summary className="warn">What this report cannot know ({report.unknown.length})</summary>
        {report.unknown.map((text) => (
          <p key={text} className="hint">
            {text}
          </p>
        ))}
      </details>
      {filter.trim() !== '' && shown.rows.length + shown.escalations.length === 0 && (
        <p className="read">{noMatch('rows', filter)}</p>
      )}
      <Tables report={shown} />
    </div>
  );
}

function Tables({ report }: { readonly report: Report }): ReactElement {
  const used = lastUse(report.generated_time);
  const client = 'path' in report || report.logins.length > 1 ? [CLIENT] : [];
  const escalations = (
    <Section
      title="Could grant themselves access"
      rows={report.escalations}
      columns={[...client, ['How', (row) => capitalized(row.how)], PATH, ...RULES]}
    />
  );
  return 'path' in report ? (
    <>
      <Section
        title="Clients"
        rows={report.rows.filter(({ path }) => path === report.path)}
        columns={[CLIENT, ...RULES, used]}
      />
      {report.folder !== undefined && (
        <Section
          title="Secrets below it"
          rows={report.rows.filter((row) => isBelow(row, report.folder))}
          columns={[CLIENT, PATH, ...RULES, used]}
        />
      )}
      {escalations}
      <SyncedCopies secrets={[report]} />
      <Section
        title="Related paths"
        rows={report.rows.filter((row) => row.path !== report.path && !isBelow(row, report.folder))}
        columns={[CLIENT, PATH, ...RULES, used]}
      />
    </>
  ) : (
    <>
      <Section
        title="Logins"
        rows={report.logins}
        columns={[
          CLIENT,
          ['Token policies', (row) => row.token_policies.join(', ') || '–'],
          ['Identity policies', (row) => row.identity_policies.join(', ') || '–'],
          ['Tokens', (row) => row.tokens],
          used,
        ]}
      />
      <Section
        title="Paths"
        rows={report.rows.filter((row) => !isDefault(row))}
        columns={[PATH, ...RULES, ...client]}
      />
      {escalations}
      <Section
        title="Default policy rules"
        rows={report.rows.filter(isDefault)}
        columns={[PATH, ...RULES, ...client]}
      />
    </>
  );
}
