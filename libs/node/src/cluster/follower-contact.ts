import type { Clock } from '@coffer/kernel';
import type { Meter } from '@coffer/metrics';
import type { AutopilotState } from '@coffer/storage';

const LOOK_MS = 1000;

/** On the leader, measures once a second how long ago each follower was heard from. @returns ends it */
export function watchFollowers(
  clock: Pick<Clock, 'every'>,
  meter: Pick<Meter, 'took'>,
  autopilot: () => AutopilotState | undefined,
): () => void {
  return clock.every(LOOK_MS, () => {
    for (const { leader, lastContactMs } of autopilot()?.servers ?? [])
      if (!leader) meter.took('raft.leader.lastContact', lastContactMs);
  });
}
