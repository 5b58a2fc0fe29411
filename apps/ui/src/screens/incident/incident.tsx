import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { sentenceOf } from '../../api/api-error.ts';
import { askData, askText } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { ExportButtons } from '../../parts/export-buttons.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { say } from '../../parts/said.tsx';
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

/** Reports what a leaked token did, and responds. The token stays in this component's state, out of all caches. */
export function Incident(): ReactElement {
  const { may, known } = useCapabilities([REPORT, RESPOND]);
  const mayUse = (path: string): boolean => may(path, 'sudo') && may(path, 'update');
  const [shown, setShown] = useState<Shown>();
  const [state, setState] = useState<{ isBusy: boolean; failure?: string }>({ isBusy: false });
  const investigate = async (query: IncidentQuery): Promise<void> => {
    setShown(undefined);
    setState({ isBusy: true });
    try {
      setShown({ query, report: await askData('POST sys/incidents/report', query) });
      setState({ isBusy: false });
    } catch (error) {
      setState({ isBusy: false, failure: sentenceOf(error) });
    }
  };
  const idle = 'Find out what a leaked token and its child tokens did, then revoke them.';
  return (
    <>
      <PageHead title="Incident response">
        <p role="status">
          {state.isBusy ? 'Searching the logs of all nodes.' : shown ? summaryOf(shown.report) : idle}
        </p>
      </PageHead>
      {mayUse(REPORT) && <IncidentForm isBusy={state.isBusy} submit={(query) => void investigate(query)} />}
      {known && !mayUse(REPORT) && (
        <p className="hint">
          A report needs the capabilities <code>update</code> and <code>sudo</code> on <code>{REPORT}</code>.
        </p>
      )}
      {state.failure !== undefined && (
        <p className="refused" role="alert">
          {state.failure}
        </p>
      )}
      {state.isBusy && <Wait />}
      {shown ? (
        <Report {...shown} mayRespond={mayUse(RESPOND)} replace={(report) => setShown({ ...shown, report })} />
      ) : (
        !state.isBusy && <ExposedSecrets />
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
  const summary = `${verdictOf(report)} ${count(requests.length, 'request')} by ${count(tokens.length, 'token')}: ${listed(found)}.`;
  return complete ? summary : `${summary} The report is incomplete.`;
}

interface ReportProps extends Shown {
  readonly mayRespond: boolean;
  readonly replace: (report: IncidentReport) => void;
}

function Report({ query, report, mayRespond, replace }: ReportProps): ReactElement {
  const queries = useQueryClient();
  const [isAsking, setAsking] = useState(false);
  const csv = (): Promise<string> => askText('POST sys/incidents/report', { ...query, format: 'csv' });
  const done = (result: IncidentReport): void => {
    replace(result);
    const rows = [result.tokens, result.leases, result.credentials ?? [], result.static_roles, result.secrets].flat();
    const failures = rows.filter(({ status }) => status === 'failed').length;
    say(failures === 0 ? `Responded. ${verdictOf(result)}` : `${count(failures, 'action')} failed.`);
    void queries.invalidateQueries({ queryKey: ['exposed'] });
  };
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
      {isAsking && <RespondQuestion query={query} preview={report} done={done} close={() => setAsking(false)} />}
    </div>
  );
}
