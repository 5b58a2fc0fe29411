import { performance } from 'node:perf_hooks';
import type { Clock } from '@coffer/kernel';

/** A shorter burst is no load, in milliseconds. */
const SPAN_MS = 250;
/** Of the time. */
const BUSY_PART = 0.75;

/**
 * Tells whether this thread has little time left. It needs no timer: it looks at the time since it last looked.
 *
 * @param idleMs for how long the event loop has waited for events so far
 */
export function loopLoad(clock: Clock, idleMs = (): number => performance.nodeTiming.idleTime): () => boolean {
  let last = { atMs: clock.monotonicMs(), idleMs: idleMs() };
  return () => {
    const spanMs = clock.monotonicMs() - last.atMs;
    if (spanMs < SPAN_MS) return false;
    const before = last;
    last = { atMs: before.atMs + spanMs, idleMs: idleMs() };
    return 1 - (last.idleMs - before.idleMs) / spanMs >= BUSY_PART;
  };
}
