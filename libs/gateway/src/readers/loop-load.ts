import type { EventLoopUtilization } from 'node:perf_hooks';
import { BusyShare } from '@coffer/kernel';

/** A shorter burst is no load, in milliseconds. */
const SPAN_MS = 250;
/** Of the time. */
const BUSY_PART = 0.75;

/** Tells whether this thread has little time left. @param read as for `BusyShare`; left out: from now on */
export function loopLoad(read = sinceNow()): () => boolean {
  const share = new BusyShare(read, SPAN_MS);
  return () => share.look() >= BUSY_PART;
}

function sinceNow(): () => EventLoopUtilization {
  const begun = performance.eventLoopUtilization();
  return () => performance.eventLoopUtilization(begun);
}
