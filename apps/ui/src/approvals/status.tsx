import type { ReactElement } from 'react';
import { statusOf } from './request-text.ts';
import type { RequestSummary } from './use-waiting.ts';
import './status.css';

export function Status({ request }: { readonly request: RequestSummary }): ReactElement {
  const [state, detail] = statusOf(request);
  return (
    <>
      <b className="request-state" data-state={request.outdated ? 'outdated' : request.status}>
        {state}
      </b>{' '}
      {detail}
    </>
  );
}
