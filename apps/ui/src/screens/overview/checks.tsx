import type { ReactElement } from 'react';
import { ask } from '../../api/ask.ts';
import { useCapabilities, useMayTry } from '../../api/capabilities.ts';
import { copiesOf } from '../../api/copies.ts';
import { namespace } from '../../api/namespace.ts';
import { Advice, Finding, Result, useFirst } from '../../conditions/findings.tsx';
import { CHECKS, STATES, stateOf, summaryOf, useChecks } from '../../conditions/use-checks.ts';
import type { Check } from '../../conditions/use-checks.ts';
import { Needs } from '../../parts/needs.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { Question } from '../../parts/question.tsx';
import { moment, momentExactly } from '../../words/time.ts';
import { RowAction, useDialog } from '../admin/actions.tsx';
import type { Open } from '../admin/actions.tsx';
import { FormDialog } from '../admin/form-dialog.tsx';
import { Loaded } from '../admin/loaded.tsx';

const FIELDS = [
  { name: 'reason', label: 'Reason', isRequired: true },
  { name: 'ttl', label: 'Duration', hint: 'Such as 30d. If empty, it lasts until it is undone.' },
] as const;

const pathOf = ({ code }: Check): string => `${CHECKS}/acknowledgements/${code}`;

export function Checks(): ReactElement {
  const mayRead = useMayTry(CHECKS, 'read', 'sudo');
  const query = useChecks(mayRead === true);
  const [dialog, open] = useDialog();
  const { data, dataUpdatedAt, isFetching } = query;
  const { may } = useCapabilities(data?.map(pathOf) ?? []);
  const mayChange = (check: Check): boolean =>
    may(pathOf(check), 'sudo') && may(pathOf(check), check.acknowledgement ? 'delete' : 'update');
  const runAgain = data && (
    <button type="button" className="button" onClick={() => void query.refetch({ cancelRefetch: false })}>
      Run again
    </button>
  );
  return (
    <>
      <PageHead
        title="Production checks"
        copies={copiesOf({ path: CHECKS, does: 'read', needsSudo: true })}
        action={runAgain}
      >
        <p>
          Whether {namespace() ? 'this namespace' : 'the cluster'} is fit for production. No check blocks a request.
        </p>
        <p role="status">
          {isFetching ? 'Running…' : data && `${summaryOf(data)} on ${momentExactly(dataUpdatedAt)}.`}
        </p>
      </PageHead>
      {mayRead === false ? (
        <Needs capability="read" needsSudo path={CHECKS} />
      ) : (
        <Loaded query={query} path={CHECKS}>
          {(checks) => (
            <ul className="results">
              {STATES.flatMap((state) => checks.filter((check) => stateOf(check) === state)).map((check) => (
                <CheckResult key={check.code} check={check} open={mayChange(check) && open} />
              ))}
            </ul>
          )}
        </Loaded>
      )}
      {dialog}
    </>
  );
}

/** @param open false if the token may not change the acknowledgement */
function CheckResult({ check, open }: { readonly check: Check; readonly open: Open | false }): ReactElement {
  const { code, title, result, findings, acknowledgement: accepted } = check;
  const [shown, more] = useFirst(findings);
  const save = async ({ reason, ttl }: Readonly<Record<'reason' | 'ttl', string>>): Promise<void> => {
    await ask('POST sys/checks/acknowledgements/{code}', { code, reason, ...(ttl && { ttl }) });
  };
  const undo = async (): Promise<void> => {
    await ask('DELETE sys/checks/acknowledgements/{code}', { code });
  };
  const action = accepted ? 'Undo' : 'Acknowledge';
  const confirm = (close: () => void): ReactElement =>
    accepted ? (
      <Question
        title={`Undo the acknowledgement of ${code}?`}
        action={action}
        act={undo}
        done={`Undid the acknowledgement of ${code}.`}
        close={close}
      >
        <p>The check counts as {result} again.</p>
      </Question>
    ) : (
      <FormDialog
        title={`Acknowledge ${code}?`}
        action={action}
        fields={FIELDS}
        initial={{ reason: '', ttl: '' }}
        save={save}
        done={() => `Acknowledged ${code}.`}
        close={close}
      >
        <p>This accepts the current findings. A new finding reopens the check.</p>
      </FormDialog>
    );
  return (
    <Result state={stateOf(check)}>
      <div className="row">
        <h2>
          {title} <small>{code}</small>
        </h2>
        {open && result !== 'passed' && <RowAction verb={action} of={code} run={() => open(confirm)} />}
      </div>
      {accepted && (
        <p className="read">
          By {accepted.acknowledged_by} on {moment(accepted.acknowledged_at)}
          {accepted.expires_at && `, until ${moment(accepted.expires_at)}`}: {accepted.reason}
        </p>
      )}
      {shown.map((one, at) => (
        <Finding key={at} of={one}>
          {one.remedy !== shown[at - 1]?.remedy && <Advice of={one} />}
        </Finding>
      ))}
      {more}
    </Result>
  );
}
