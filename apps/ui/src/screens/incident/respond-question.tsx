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
  const copiesOf = (wanted: string): readonly Result[] => preview.copies?.filter(({ type }) => type === wanted) ?? [];
  const leases = open(preview.leases, 'lease');
  const revoked =
    preview.subject_type === 'value'
      ? leases
      : `${open(preview.tokens, 'token')}, ${leases} and ${open(preview.credentials ?? [], 'credential')}`;
  const roles = open([...preview.static_roles, ...copiesOf('static-role')], 'static role');
  const rotations = [...preview.secrets, ...(preview.copies ?? [])].filter(({ rotation }) => rotation === 'pending');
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
      {option('revoke', `Revoke ${revoked}`)}
      {option('rotate', `Rotate ${roles}${rotations.length > 0 ? ` and ${count(rotations.length, 'secret')}` : ''}`)}
      {option('mark', `Mark ${open([...preview.secrets, ...copiesOf('secret')], 'secret')} as exposed`)}
      {preview.hidden > 0 && <p>The response also covers {count(preview.hidden, 'item')} that you may not see.</p>}
      <p>
        Applications that use these credentials lose access immediately. The logs are searched again, so activity since
        the report is included.
      </p>
    </Question>
  );
}
