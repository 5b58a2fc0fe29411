import type { Clock } from '@coffer/kernel';
import type { Meter } from '@coffer/metrics';
import type { HaCoordinator } from '@coffer/storage';

/** Tells how long this node led, each time it has lost the lead. @returns ends it */
export function timeLeads(ha: Pick<HaCoordinator, 'state' | 'onChange'>, clock: Clock, meter: Meter): () => void {
  let before = ha.state();
  return ha.onChange((state) => {
    if (before.role === 'active' && state.role !== 'active')
      meter.took('core.leadership_lost', clock.nowMs() - before.sinceMs);
    before = state;
  });
}
