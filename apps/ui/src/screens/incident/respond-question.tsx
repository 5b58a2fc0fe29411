import { useState } from 'react';
import type { ReactElement } from 'react';
import { askData } from '../../api/ask.ts';
import { Incomplete } from '../../parts/incomplete.tsx';
import { Question } from '../../parts/question.tsx';
import { count } from '../../words/time.ts';
import type { IncidentQuery, IncidentReport, Result } from './incident-api.ts';

interface RespondQuestionProps {
  readonly query: IncidentQuery;
  readonly preview: IncidentReport;
  /** Words the result. */
  readonly done: (report: IncidentReport) => string;
  readonly after: (report: IncidentReport) => void;
  readonly close: () => void;
}

const OPEN: ReadonlySet<string> = new Set(['active', 'pending', 'failed']);
const open = (rows: readonly Result[], noun: string): string =>
  count(rows.filter(({ status }) => OPEN.has(status)).length, noun);

/** Previews the response, and confirms it. */
export function RespondQuestion({ query, preview, done, after, close }: RespondQuestionProps): ReactElement {
  const [actions, setActions] = useState({ revoke: true, rotate: true, mark: true });
  const option = (name: keyof typeof actions, label: string): ReactElement => (
    <label className="check">
      <input
        type="checkbox"
        checked={actions[name]}
        onChange={(event) => setActions({ ...actions, [name]: event.target.checked })}
      />
      {label}
    </label>
  );
  return (
    <Question
      title="Respond to this incident?"
      action="Respond"
      takesAway
      isReady={Object.values(actions).includes(true)}
      act={() => askData('POST sys/incidents/respond', { ...query, ...actions })}
      done={done}
      after={after}
      failed="The response did not finish."
      close={close}
    >
      {!preview.complete && <Incomplete noun="report" gaps={['More may be exposed than is counted here.']} />}
      {option(
        'revoke',
        `Revoke ${open(preview.tokens, 'token')}, ${open(preview.leases, 'lease')} and ${open(preview.credentials ?? [], 'credential')}`,
      )}
      {option('rotate', `Rotate ${open(preview.static_roles, 'static role')}`)}
      {option('mark', `Mark ${open(preview.secrets, 'secret')} as exposed`)}
      <p>
        Applications that use these credentials lose access immediately. The logs are searched again, so activity since
        the report is included.
      </p>
    </Question>
  );
}
