import type { ReactElement } from 'react';
import { useWaiting } from '../approvals/use-waiting.ts';

/** Counts the requests to review and the user's own open ones. An unknown number is not shown. */
export function PendingCount(): ReactElement | null {
  const { toReview = [], own = [] } = useWaiting();
  const pending = new Set([...toReview, ...own]).size;
  return pending === 0 ? null : (
    <span className="pending-count">
      {pending}
      <span className="hide"> pending</span>
    </span>
  );
}
