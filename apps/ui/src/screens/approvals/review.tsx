import { useCallback, useState } from 'react';
import type { ReactElement } from 'react';
import { Link, useNavigate } from '@tanstack/react-router';
import { HIDES_FOLDER } from '@coffer/secret-files';
import { ApiError, sentenceOf } from '../../api/api-error.ts';
import { encodePath, runApproved } from '../../api/call.ts';
import { namespace, pageUrl, trimNamespace } from '../../api/namespace.ts';
import { noteWrite } from '../../api/writes.ts';
import { Reason } from '../../approvals/reason.tsx';
import { isRead, progressOf, titleOf } from '../../approvals/request-text.ts';
import { Status } from '../../approvals/status.tsx';
import { useReview } from '../../approvals/use-review.ts';
import type { Review } from '../../approvals/use-review.ts';
import { nowMs } from '../../clock.ts';
import { ActionButton } from '../../parts/action-button.tsx';
import { Breadcrumb } from '../../parts/breadcrumb.tsx';
import { DependentList } from '../../parts/dependents.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { Question } from '../../parts/question.tsx';
import { Wait } from '../../parts/wait.tsx';
import { ago, lasts } from '../../words/time.ts';
import { useDialog } from '../admin/actions.tsx';
import type { Open } from '../admin/actions.tsx';
import { Changes } from './changes.tsx';
import { Approve, Reject } from './dialogs.tsx';
import { FieldChanges } from './field-changes.tsx';
import { RequestedToken } from './requested-token.tsx';
import { RunResult, resultOf } from './run-result.tsx';
import type { Result } from './run-result.tsx';

const FAILURES: Readonly<Record<number, string>> = {
  400: 'There is no such open request in this namespace, and no outcome is kept for it.',
  403: 'Only its requester and its approvers can see this request.',
};

/** One request: who asks and why, what it changes, and what became of it. */
export function ReviewPage({ accessor }: { readonly accessor: string }): ReactElement {
  const { data, error, isPending } = useReview(accessor, namespace());
  const review = error ? undefined : data;
  const [dialog, open] = useDialog();
  const [result, setResult] = useState<Result>();
  const clear = useCallback(() => setResult(undefined), []);
  return (
    <>
      <Breadcrumb>
        <Link to="/approvals" activeOptions={{ exact: true }}>
          Approvals
        </Link>
      </Breadcrumb>
      <PageHead title={data ? titleOf(data) : 'Request'}>
        {data && (
          <p>
            Requested by <bdi>{data.caller_role === 'requester' ? 'you' : data.client_name}</bdi>{' '}
            {ago(data.creation_time)}.
          </p>
        )}
      </PageHead>
      {isPending && <Wait />}
      {error && (
        <p className="trouble" role="alert">
          {(error instanceof ApiError && FAILURES[error.status]) || sentenceOf(error)}
        </p>
      )}
      {review && <Details review={review} />}
      {result && <RunResult result={result} isSecretWrite={Boolean(data?.secret)} close={clear} />}
      {review && !review.outcome && <Actions review={review} open={open} show={setResult} />}
      {review && (review.status === 'run' || (review.outdated && !canResend(review))) && <SecretLink review={review} />}
      {dialog}
    </>
  );
}

const Details = ({ review }: { readonly review: Review }): ReactElement => (
  <>
    <Reason text={review.reason} />
    {review.outdated && !review.outcome && (
      <p className="trouble" role="alert">
        Out of date. {review.secret ? 'The secret' : 'Something that it depends on'} is not as this request expects it,
        so it cannot run.
      </p>
    )}
    {review.token && <RequestedToken token={review.token} />}
    {review.field_changes ? (
      <FieldChanges review={review} />
    ) : (
      <Changes key={String(review.can_read_values)} review={review} />
    )}
    {review.hides_folder && <p className="warn">{HIDES_FOLDER}</p>}
    <DependentList report={review} />
    <section>
      <h2>Status</h2>
      <p role="status">
        <Status request={review} />
      </p>
      <Reason text={review.outcome?.reason} />
      <p className="hint">
        {review.outcome
          ? `Closed ${ago(review.outcome.time)}.`
          : `${progressOf(review)}. Expires in ${lasts((Date.parse(review.expire_time) - nowMs()) / 1000)}.`}
      </p>
    </section>
  </>
);

function SecretLink({
  review: { secret, namespace_path, caller_role, outdated, outcome },
}: {
  readonly review: Review;
}): ReactElement | undefined {
  if (!secret || secret.action === 'remove' || caller_role !== 'requester') return undefined;
  const href = pageUrl(trimNamespace(namespace_path), `secret/${encodePath(secret.mount + secret.name)}`);
  return (
    <p className="row review-actions">
      <a className="button" href={href}>
        {outdated && !outcome ? 'Request again in the secret' : 'Open the secret'}
      </a>
    </p>
  );
}

const canResend = ({ can_collect: isOwn, secret }: Review): boolean => isOwn && secret?.action === 'patch';

function RequestAgain({ review }: { readonly review: Review }): ReactElement {
  const navigate = useNavigate();
  const resend = async (): Promise<string> => {
    const response = await runApproved({ accessor: review.accessor, subject: titleOf(review) }, true);
    const { wrap_info: held } = (await response.json()) as { readonly wrap_info: { readonly accessor: string } | null };
    noteWrite();
    await navigate({ to: '/approvals', search: held ? { request: held.accessor } : {} });
    return held ? 'Requested the same change again.' : 'The change no longer needs approval, and was applied.';
  };
  return (
    <ActionButton
      verb="Request again"
      of={titleOf(review)}
      label="Request again"
      className="button primary"
      act={resend}
      done={(message) => message}
      failed="Not requested."
    />
  );
}

interface ActionsProps {
  readonly review: Review;
  readonly open: Open;
  readonly show: (result: Result | undefined) => void;
}

function Actions({ review, open, show }: ActionsProps): ReactElement {
  const { accessor, outdated, can_collect: isOwn } = review;
  if (review.caller_role === 'requester' && !isOwn)
    return (
      <p className="review-actions">
        {outdated ? 'Request it again' : 'Once it is approved, collect it'} with the client that sent it.
      </p>
    );
  const verb = isRead(review) ? 'Open' : 'Run';
  const run = async (): Promise<void> => {
    const response = await runApproved({ accessor, subject: titleOf(review) });
    // The request may have changed any object.
    noteWrite();
    show(await resultOf(review.request_path, response));
  };
  const confirmRun = (close: () => void): ReactElement => (
    <Question title={`${verb} this request?`} action={verb} act={run} done="The request has run." close={close}>
      <p>It runs once, as you sent it. That uses up its approvals.</p>
    </Question>
  );
  return (
    <p className="row review-actions">
      {review.can_approve && !outdated && (
        <button
          type="button"
          className="button primary"
          onClick={() => open((close) => <Approve request={review} close={close} />)}
        >
          Approve…
        </button>
      )}
      {outdated && canResend(review) && <RequestAgain review={review} />}
      {isOwn && review.approved && !outdated && (
        <button type="button" className="button primary" onClick={() => open(confirmRun)}>
          {verb}…
        </button>
      )}
      <button
        type="button"
        className="button"
        onClick={() => open((close) => <Reject request={review} close={close} />)}
      >
        {isOwn ? 'Withdraw' : 'Reject'}…
      </button>
    </p>
  );
}
