import type { ReactElement } from 'react';
import { ApiError } from '../../api/api-error.ts';
import { ask, askText } from '../../api/ask.ts';
import { Question } from '../../parts/question.tsx';
import { entityLabel } from '../../words/entity.ts';
import { Facts } from './table.tsx';
import { useDone } from './use-done.ts';
import type { Data } from '@coffer/api-types';

/** A request that a control group holds. */
export type RequestStatus = Data<'POST sys/control-group/request'>;

interface DialogProps {
  readonly accessor: string;
  readonly request: RequestStatus;
  readonly close: () => void;
}

export const requesterOf = ({ request_entity: { name, aliases } }: RequestStatus): string => entityLabel(name, aliases);

export const RequestFacts = ({ request }: { readonly request: RequestStatus }): ReactElement => (
  <Facts
    facts={{
      Requester: requesterOf(request),
      Operation: request.request_operation,
      Path: <code>{request.request_path}</code>,
      'Approved by':
        request.authorizations.map((one) => entityLabel(one.entity_name, one.entity_aliases)).join(', ') ||
        'Nobody yet',
    }}
  />
);

export function Approve({ accessor, request, close }: DialogProps): ReactElement {
  const done = useDone('approvals');
  const approve = async (): Promise<void> => {
    const { data, warnings } = await ask('POST sys/control-group/authorize', { accessor });
    // The server warns of an approval that does not count.
    if (warnings?.length) throw new ApiError(400, warnings.join('. '));
    done(data.approved ? 'Approved. The requester can now run the request.' : 'Approved. It needs further approvals.');
  };
  return (
    <Question title="Approve this request?" action="Approve" act={approve} close={close}>
      <RequestFacts request={request} />
      <p>Once it has all approvals, the requester can run it one time. The data of a write is not shown.</p>
    </Question>
  );
}

/** @param revokeIn for an administrator who is no approver: the namespace in which to revoke the wrapping token */
export function Reject({
  accessor,
  request,
  revokeIn,
  close,
}: DialogProps & { readonly revokeIn?: string | undefined }): ReactElement {
  const done = useDone('approvals');
  const reject = async (): Promise<void> => {
    const response =
      revokeIn === undefined
        ? await askText('POST sys/control-group/reject', { accessor })
        : await askText('POST auth/token/revoke-accessor', { accessor }, { namespace: revokeIn });
    if (response.includes('No token found'))
      throw new ApiError(404, 'The request has already run, expired or been rejected');
    done('Rejected the request.');
  };
  return (
    <Question title="Reject this request?" action="Reject" takesAway act={reject} close={close}>
      <RequestFacts request={request} />
      <p>It can never run. The requester can send a new request.</p>
    </Question>
  );
}
