import { useEffect } from 'react';
import type { ReactElement } from 'react';

/** How long an answer stays, in minutes: long enough to take what the server tells only once. */
const STAYS_MIN = 5;

interface LeavesProps {
  /** The answer: each has its own time. */
  readonly answer: object;
  /** Takes the answer from the page. The same function each time. */
  readonly close: () => void;
}

/** Says that an answer leaves the page, and sees to it. */
export function Leaves({ answer, close }: LeavesProps): ReactElement {
  useEffect(() => {
    const timer = setTimeout(close, STAYS_MIN * 60_000);
    return () => clearTimeout(timer);
  }, [answer, close]);
  return (
    <p className="foot">
      This response is cleared after {STAYS_MIN} minutes.{' '}
      <button type="button" className="link" onClick={close}>
        {' '}
        Clear it now{' '}
      </button>
    </p>
  );
}
