import { useState } from 'react';
import type { ReactElement } from 'react';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { ApiError, detailOf, sentenceOf } from '../../api/api-error.ts';
import { ask, askData } from '../../api/ask.ts';
import type { Data } from '@coffer/api-types';
import { useCapabilities } from '../../api/capabilities.ts';
import { Question } from '../../parts/question.tsx';
import { Wait } from '../../parts/wait.tsx';
import { Section } from '../incident/report-tables.tsx';
import { Impact } from '../policies/impact.tsx';
import { DialogButton } from './dialog-button.tsx';
import { timeText } from './usage-report.tsx';

type History = Data<'GET sys/policies/history/acl/{name}'>;

const TEMPLATE_OPTIONS = 'A rollback also restores whether template values may contain slashes and wildcards.';

interface PolicyHistoryProps {
  readonly name: string;
  /** Of the policy in the editor; -1 if it does not exist. */
  readonly version: number;
  /** Its stored text. */
  readonly saved: string;
  /** Called after a rollback; undefined if the session may not write the policy. */
  readonly rolledBack: (() => void) | undefined;
}

/** The revisions of a policy, their diffs, and the rollback. */
export function PolicyHistory({ name, version, saved, rolledBack }: PolicyHistoryProps): ReactElement | null {
  const [history, rollback] = [`sys/policies/history/acl/${name}`, `sys/policies/rollback/acl/${name}`];
  const { may } = useCapabilities([history, rollback]);
  const [chosen, setChosen] = useState<History>();
  if (!may(history, 'read')) return null;
  const restore = async (revision: number): Promise<void> => {
    await ask('POST sys/policies/rollback/acl/{name}', { name, revision, cas: version }).catch((error: unknown) => {
      if (!detailOf(error, 'cas-mismatch')) throw error;
      throw new ApiError(
        409,
        'Somebody else changed this policy. Discard any unsaved changes to see it, and try again',
      );
    });
    rolledBack?.();
  };
  return (
    <>
      <DialogButton label="History" title={`History of ${name}`}>
        {(close) => {
          const choose = (shown: History): void => {
            close();
            setChosen(shown);
          };
          return <Revisions name={name} choose={rolledBack && may(rollback, 'update') ? choose : undefined} />;
        }}
      </DialogButton>
      {chosen && (
        <Question
          title={`Roll back ${name} to revision ${String(chosen.revision)}?`}
          action="Roll back"
          takesAway
          act={() => restore(chosen.revision)}
          done={`Rolled back the policy ${name} to revision ${String(chosen.revision)}.`}
          close={() => setChosen(undefined)}
        >
          <p>
            It applies to all tokens with the policy at once, and replaces the text in the editor. If the revision had
            an expiration, that returns too.
          </p>
          <Impact
            name={name}
            saved={saved}
            text={chosen.policy ?? ''}
            isChanged
            caveat={
              chosen.expiration
                ? `The revision expires at ${chosen.expiration}.`
                : chosen.policy?.includes('{{')
                  ? TEMPLATE_OPTIONS
                  : undefined
            }
          />
        </Question>
      )}
    </>
  );
}

const changeOf = ({ deleted, rollback_of: restored }: History['revisions'][number]): string =>
  deleted ? 'Deleted' : restored === null ? 'Written' : `Rolled back to ${String(restored)}`;

interface RevisionsProps {
  readonly name: string;
  readonly choose: ((shown: History) => void) | undefined;
}

function Revisions({ name, choose }: RevisionsProps): ReactElement {
  const [selected, select] = useState<{ readonly revision?: number }>({});
  const { data, error } = useQuery({
    queryKey: ['policy-history', name, selected],
    queryFn: ({ signal }) => askData('GET sys/policies/history/acl/{name}', { name, ...selected }, { signal }),
    placeholderData: keepPreviousData,
    gcTime: 0,
  });
  if (error instanceof ApiError && error.status === 404) return <p>This policy has no history.</p>;
  if (!data) return error ? <p className="refused">{sentenceOf(error)}</p> : <Wait />;
  return (
    <>
      <Section
        title="Revisions"
        rows={data.revisions}
        columns={[
          [
            'Revision',
            ({ revision }) => (
              <button
                type="button"
                className="link"
                aria-current={revision === data.revision}
                onClick={() => select({ revision })}
              >
                Revision {revision}
              </button>
            ),
          ],
          ['Time', (row) => timeText(row.time)],
          [
            'Author',
            (row) => (
              <>
                {row.client_name ?? row.author ?? 'Unknown'}
                <small>{row.entity_id}</small>
              </>
            ),
          ],
          ['Change', changeOf, 'wide'],
        ]}
      />
      <h2>Changes in revision {data.revision}</h2>
      <pre>
        {data.diff.split(/(?<=\n)/).map((line, index) => {
          const Tag = line.startsWith('+') ? 'ins' : line.startsWith('-') ? 'del' : 'span';
          return <Tag key={index}>{line}</Tag>;
        })}
      </pre>
      {choose && data.policy !== null && data.revision !== data.revisions[0]?.revision && (
        <button type="button" className="button" onClick={() => choose(data)}>
          Roll back to revision {data.revision}…
        </button>
      )}
    </>
  );
}
