import type { Clock } from '@coffer/kernel';

/** For the error to reach the client, also by a standby, in milliseconds. */
const MARGIN_MS = 1000;

/** The reason of signals that `beforeDeadline` aborts. */
export const OUT_OF_TIME = new Error('the request deadline was exceeded');

/**
 * Gives up shortly before nobody waits any more. `request_timeout` is as long as a whole request by default, so the
 * client would get a 504 that names no server.
 *
 * @param deadlineMs of the monotonic clock; undefined for none
 */
export async function beforeDeadline<T>(
  clock: Clock,
  { signal, deadlineMs }: { readonly signal: AbortSignal; readonly deadlineMs?: number | undefined },
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  if (deadlineMs === undefined) return work(signal);
  const leftMs = Math.max(0, deadlineMs - clock.monotonicMs());
  const limit = new AbortController();
  const cancel = clock.after(leftMs - Math.min(MARGIN_MS, leftMs / 4), () => limit.abort(OUT_OF_TIME));
  const giveUp = (): void => limit.abort(signal.reason);
  signal.addEventListener('abort', giveUp, { once: true });
  if (signal.aborted) giveUp();
  try {
    return await work(limit.signal);
  } finally {
    cancel();
    signal.removeEventListener('abort', giveUp);
  }
}
