import type { Clock, Log } from '@coffer/kernel';
import type { Timing } from './timing.ts';

/**
 * A process that is paused, or gets no processor, finds its disk stuck and its clock wrong afterwards. The log names
 * the pause, so that nobody looks at disk and clock first.
 *
 * @returns `tick`, which first tells of a pause that is long enough for that
 */
export function watchPauses(clock: Clock, log: Log, { stuckMs }: Timing, tick: () => void): () => void {
  let tickedMs = clock.monotonicMs();
  return () => {
    const nowMs = clock.monotonicMs();
    const pauseMs = Math.round(nowMs - tickedMs);
    tickedMs = nowMs;
    if (pauseMs > stuckMs)
      log.warn('this process stood still: it was paused, had no processor, or was busy', { pauseMs });
    tick();
  };
}
