import { useState } from 'react';
import type { ReactElement } from 'react';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { Navigate, useSearch } from '@tanstack/react-router';
import { askData } from '../../api/ask.ts';
import { useMayTry } from '../../api/capabilities.ts';
import { Incomplete } from '../../parts/incomplete.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { PER_QUESTION } from '../../parts/use-ask.ts';
import { count } from '../../words/time.ts';
import { useClientName } from '../identity/search-api.ts';
import { Section, capitalized, typeLabel } from '../incident/report-tables.tsx';
import type { Column } from '../incident/report-tables.tsx';
import { REMOVE } from './access-api.ts';
import { RemoveQuestion, saveRemoval } from './remove-question.tsx';
import type { Removal } from './remove-question.tsx';
import { ReportStatus } from './report-status.tsx';

const STATUS = {
  pending: 'To be removed',
  removed: 'Removed',
  failed: <b className="bad">Failed</b>,
  remaining: <span className="warn">Remains</span>,
};

const COLUMNS: readonly Column<Removal['access'][number]>[] = [
  ['Type', (row) => typeLabel(row.type), 'status'],
  ['Name', (row) => <code>{row.namespace + row.name}</code>],
  ['Status', (row) => STATUS[row.status], 'status'],
  ['Details', (row) => capitalized(row.detail)],
];

function summaryOf(report: Removal, name: string): string {
  const { dry_run: isPreview, removed, access, services, secrets, remaining } = report;
  if (isPreview) return `Preview for ${name}. Nothing has been changed.`;
  const open = [access, services, secrets, remaining].flat().filter(({ status }) => status !== 'removed').length;
  const verdict = removed ? `Removed the access of ${name}.` : `${name} may still have access.`;
  return open === 0 ? verdict : `${verdict} Left to review: ${count(open, 'item')}.`;
}

/** `/access/remove?name=NAME`: the preview, and then the result. */
export function RemoveAccess(): ReactElement {
  const { name } = useSearch({ from: '/access/remove' });
  return name ? <RemovalPage key={name} name={name} /> : <Navigate to="/access" replace />;
}

function RemovalPage({ name }: { readonly name: string }): ReactElement {
  const mayTry = useMayTry(REMOVE, 'update', 'sudo');
  const [withServices, setWithServices] = useState(false);
  const [confirming, setConfirming] = useState<Removal>();
  const [result, setResult] = useState<Removal>();
  const request = { name, include_services: withServices };
  const query = useQuery({
    queryKey: ['access-removal', request],
    queryFn: ({ signal }) => askData('POST sys/access/remove', { ...request, dry_run: true }, { signal }),
    enabled: mayTry === true && !result,
    placeholderData: keepPreviousData,
    ...PER_QUESTION,
  });
  const report = result ?? (query.isSuccess ? query.data : undefined);
  const person = useClientName(report) ?? name;
  return (
    <>
      <PageHead title="Remove access">
        <p role="status">{report ? summaryOf(report, person) : name}</p>
      </PageHead>
      {!report && <ReportStatus route={REMOVE} operation="update" isDenied={mayTry === false} query={query} />}
      {report && (
        <div className="access-report">
          <Incomplete noun="report" gaps={report.unknown} />
          <div className="bar">
            {!result && (
              <button
                type="button"
                className="button danger"
                disabled={query.isFetching}
                onClick={() => setConfirming(report)}
              >
                Remove access…
              </button>
            )}
            {!result && report.services.length > 0 && (
              <label className="check">
                <input
                  type="checkbox"
                  checked={withServices}
                  onChange={(event) => setWithServices(event.target.checked)}
                />
                Also remove what they set up for services
              </label>
            )}
            <button type="button" className="button" onClick={() => saveRemoval(report)}>
              Export JSON
            </button>
          </div>
          {report.access.length === 0 && <p className="read">Found no access of their own to remove.</p>}
          <Section title="Remaining items" rows={report.remaining} columns={COLUMNS} />
          <Section title="Personal access" rows={report.access} columns={COLUMNS} />
          <Section title="Set up for services" rows={report.services} columns={COLUMNS} />
          <Section title="Secrets to replace" rows={report.secrets} columns={COLUMNS} />
        </div>
      )}
      {confirming && (
        <RemoveQuestion
          request={request}
          person={person}
          preview={confirming}
          done={setResult}
          close={() => setConfirming(undefined)}
        />
      )}
    </>
  );
}
