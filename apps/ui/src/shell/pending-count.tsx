import type { ReactElement } from 'react';
import { useWaiting } from '../approvals/use-waiting.ts';

/** Counts the requests that the user can act on. An unknown number is not shown. */
export function PendingCount(): ReactElement | null {
  const pending = useWaiting().toActOn?.length ?? 0;
  return pending === 0 ? null : (
    <span className="pending-count">
      {pending}
      <span className="hide"> pending</span>
    </span>
  );
}
