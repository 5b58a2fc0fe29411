import { systemClock } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';

/** A running clock whose date can be moved. Timers keep their pace, so a cluster keeps its leader. */
export class OffsetClock implements Clock {
  offsetMs = 0;
  readonly monotonicMs = systemClock.monotonicMs;
  readonly after = systemClock.after;
  readonly every = systemClock.every;

  nowMs(): number {
    return systemClock.nowMs() + this.offsetMs;
  }
}
