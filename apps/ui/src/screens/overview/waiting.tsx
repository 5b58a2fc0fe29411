import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { sentenceOf } from '../../api/api-error.ts';
import { needsReview, titleOf } from '../../approvals/request-text.ts';
import { Status } from '../../approvals/status.tsx';
import { useMayList, useRequests } from '../../approvals/use-waiting.ts';
import type { RequestSummary } from '../../approvals/use-waiting.ts';
import { useSession } from '../../session/session.ts';
import { ago } from '../../words/time.ts';

const SHOWN_MAX = 3;

/** The requests to review, and the user's own with their outcomes. */
export function Waiting(): ReactElement {
  const hasEntity = Boolean(useSession().data?.entity_id);
  const { data = [], error } = useRequests(true, useMayList() === true && hasEntity);
  if (error) return <p className="warn">Approvals could not be checked. {sentenceOf(error)}</p>;
  const own = data.filter((one) => one.caller_role === 'requester');
  return (
    <>
      <Requests title="Waiting for your review" requests={data.filter(needsReview)} />
      <Requests
        title="Your requests"
        requests={[...own.filter((one) => !one.outcome), ...own.filter((one) => one.outcome)]}
      />
    </>
  );
}

function Requests({
  title,
  requests,
}: {
  readonly title: string;
  readonly requests: readonly RequestSummary[];
}): ReactElement | null {
  if (requests.length === 0) return null;
  return (
    <section className="waiting" aria-label={title}>
      <h2>
        {title} {requests.length > SHOWN_MAX && <Link to="/approvals">See all {requests.length}</Link>}
      </h2>
      <ul className="entries">
        {requests.slice(0, SHOWN_MAX).map((request) => (
          <li key={request.accessor}>
            <span>
              <Link to="/approvals" search={{ request: request.accessor }}>
                {titleOf(request)}
              </Link>{' '}
              <small>{ago(request.creation_time)}</small>
            </span>
            <span>{request.can_approve ? `From ${request.client_name}` : <Status request={request} />}</span>
          </li>
        ))}
      </ul>
    </section>
  );
}
