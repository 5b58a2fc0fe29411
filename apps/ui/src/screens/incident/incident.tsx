import { useLayoutEffect, useState } from 'react';
import type { ReactElement } from 'react';
import { askData, askText } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { dismissWarnings } from '../../api/site-warnings.ts';
import { ExportButtons } from '../../parts/export-buttons.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { useAction } from '../../parts/use-action.ts';
import { Wait } from '../../parts/wait.tsx';
import { count, listed } from '../../words/time.ts';
import { ExposedSecrets } from './exposed-secrets.tsx';
import { REPORT, RESPOND } from './incident-api.ts';
import type { IncidentQuery, IncidentReport } from './incident-api.ts';
import { IncidentForm } from './incident-form.tsx';
import { ReportTables } from './report-tables.tsx';
import { RespondQuestion } from './respond-question.tsx';
import './incident.css';

/** A report, with what it was made for: the form may have changed since. */
interface Shown {
  readonly query: IncidentQuery;
  readonly report: IncidentReport;
}

/** Reports on a leaked token or value, and responds. That stays in this component's state, out of all caches. */
export function Incident(): ReactElement {
  const { may, known } = useCapabilities([REPORT, RESPOND]);
  const mayUse = (path: string): boolean => may(path, 'sudo') && may(path, 'update');
  const [shown, setShown] = useState<Shown>();
  const { run, isBusy, failure } = useAction();
  const investigate = (query: IncidentQuery): void =>
    run({
      act: () => {
        setShown(undefined);
        return askData('POST sys/incidents/report', query);
      },
      failed: 'No report was created.',
      after: (report) => setShown({ query, report }),
    });
  const idle = 'Find out what a leaked token did, or where a leaked password or key is, then revoke it.';
  return (
    <>
      <PageHead title="Incident response">
        <p role="status">{isBusy ? 'Searching the logs of all nodes.' : shown ? summaryOf(shown.report) : idle}</p>
      </PageHead>
      {mayUse(REPORT) && <IncidentForm failure={failure} submit={investigate} />}
      {known && !mayUse(REPORT) && (
        <p className="hint">
          A report needs the capabilities <code>update</code> and <code>sudo</code> on <code>{REPORT}</code>.
        </p>
      )}
      {isBusy && <Wait />}
      {shown ? (
        <Report {...shown} mayRespond={mayUse(RESPOND)} replace={(report) => setShown({ ...shown, report })} />
      ) : (
        !isBusy && <ExposedSecrets />
      )}
    </>
  );
}

function verdictOf({ still_exposed: exposed, complete }: IncidentReport): string {
  if (exposed?.length) return `Still exposed: ${count(exposed.length, 'item')}.`;
  return exposed && complete ? 'Nothing is still exposed.' : 'It is unknown what is still exposed.';
}

function summaryOf(report: IncidentReport): string {
  const { requests, tokens, leases, static_roles: roles, secrets, complete } = report;
  const found = [count(leases.length, 'lease'), count(roles.length, 'static role'), count(secrets.length, 'secret')];
  const scope =
    report.subject_type === 'value'
      ? `Found in ${listed([count(report.copies.length + report.hidden, 'place'), count(leases.length, 'lease')])}.`
      : `${count(requests.length, 'request')} by ${count(tokens.length, 'token')}: ${listed(found)}.`;
  const summary = `${verdictOf(report)} ${scope}`;
  return complete ? summary : `${summary} The report is incomplete.`;
}

function outcomeOf(result: IncidentReport): string {
  const { tokens, leases, credentials = [], static_roles: roles, secrets, copies = [] } = result;
  const rows = [tokens, leases, credentials, roles, secrets, copies].flat();
  const failures = rows.filter(({ status }) => status === 'failed').length;
  return failures === 0 ? `Responded. ${verdictOf(result)}` : `${count(failures, 'action')} failed.`;
}

interface ReportProps extends Shown {
  readonly mayRespond: boolean;
  readonly replace: (report: IncidentReport) => void;
}

function Report({ query, report, mayRespond, replace }: ReportProps): ReactElement {
  const [isAsking, setAsking] = useState(false);
  // The report shows them, so the banner need not.
  useLayoutEffect(() => dismissWarnings(report.warnings), [report]);
  const csv = (): Promise<string> => askText('POST sys/incidents/report', { ...query, format: 'csv' });
  return (
    <div className="incident-report">
      {report.warnings.map((warning) => (
        <p key={warning} className="warn">
          Warning: {warning}.
        </p>
      ))}
      <p className="row">
        {mayRespond && (
          <button type="button" className="button danger" onClick={() => setAsking(true)}>
            Revoke and rotate…
          </button>
        )}
        <ExportButtons kind="incident" report={report} csv={csv} />
      </p>
      <ReportTables report={report} />
      {isAsking && (
        <RespondQuestion
          query={query}
          preview={report}
          done={outcomeOf}
          after={replace}
          close={() => setAsking(false)}
        />
      )}
    </div>
  );
}
