import { useState } from 'react';
import type { ReactElement } from 'react';
import { ApiError } from '../../api/api-error.ts';
import { ask, askText } from '../../api/ask.ts';
import { namespace, signInNamespace } from '../../api/namespace.ts';
import { forgetRequest } from '../../api/own-requests.ts';
import { ReasonField } from '../../approvals/reason.tsx';
import { titleOf } from '../../approvals/request-text.ts';
import type { RequestSummary } from '../../approvals/use-waiting.ts';
import { Question } from '../../parts/question.tsx';

interface DialogProps {
  readonly request: RequestSummary;
  readonly close: () => void;
}

const Subject = ({ request }: Pick<DialogProps, 'request'>): ReactElement => (
  <p>
    <b>{titleOf(request)}</b>, requested by <bdi>{request.client_name}</bdi>.
  </p>
);

export function Approve({ request, close }: DialogProps): ReactElement {
  const approve = async (): Promise<boolean> => {
    const { data, warnings } = await ask('POST sys/control-group/authorize', { accessor: request.accessor });
    if (!data.counted) throw new ApiError(400, warnings?.join('. ') ?? 'Your approval was not recorded');
    return data.approved;
  };
  const done = (isApproved: boolean): string =>
    `Approved. ${isApproved ? 'The requester can now run the request.' : 'It needs further approvals.'}`;
  return (
    <Question title="Approve this request?" action="Approve" act={approve} done={done} close={close}>
      <Subject request={request} />
      <p>Once it has all approvals, the requester can run it one time, exactly as it was sent.</p>
    </Question>
  );
}

/** For the requester, it withdraws the request. */
export function Reject({ request, close }: DialogProps): ReactElement {
  const [reason, setReason] = useState('');
  const { accessor } = request;
  const isOwn = request.caller_role === 'requester';
  const verb = isOwn ? 'Withdraw' : 'Reject';
  const reject = async (): Promise<void> => {
    const options = { namespace: isOwn ? signInNamespace() : namespace() };
    await ask('POST sys/control-group/reject', { accessor, ...(reason !== '' && { reason }) }, options);
    if (isOwn) forgetRequest(accessor);
  };
  const done = isOwn ? 'Withdrew the request.' : 'Rejected the request.';
  return (
    <Question title={`${verb} this request?`} action={verb} takesAway act={reject} done={done} close={close}>
      <Subject request={request} />
      <p>It can never run, and its approvals are lost.</p>
      <ReasonField value={reason} change={setReason} />
    </Question>
  );
}

/** For an administrator who is no approver. */
export function Revoke({ request, close }: DialogProps): ReactElement {
  const revoke = async (): Promise<void> => {
    const { accessor, namespace_path: namespace } = request;
    // The response has a body only to warn that there is no such token.
    if (await askText('POST auth/token/revoke-accessor', { accessor }, { namespace }))
      throw new ApiError(404, 'The request is already closed');
  };
  return (
    <Question
      title="Revoke this request?"
      action="Revoke"
      takesAway
      act={revoke}
      done="Revoked the request."
      close={close}
    >
      <Subject request={request} />
      <p>It can never run. The requester can send a new request.</p>
    </Question>
  );
}
