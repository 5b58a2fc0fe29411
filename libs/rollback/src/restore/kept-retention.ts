/* A restore does not lower a schedule's `retain`: its next run would delete the snapshots that were kept since. */
import { SCHEDULES } from '@coffer/core-system';
import type { SnapshotSchedule } from '@coffer/core-system';
import type { RestoredStates } from './restored-states.ts';

/**
 * Gives each restored schedule the `retain` of the present one of its name, if that is larger.
 *
 * @param systemPrefix the storage prefix of the `sys/` mount
 * @throws for a schedule that cannot be decrypted or parsed
 */
export async function keepRetention(states: RestoredStates, systemPrefix: string): Promise<void> {
  const prefix = systemPrefix + SCHEDULES;
  const { replaced, surviving } = states.views(prefix);
  for (const name of await replaced.list('')) {
    const present = await replaced.getJson<SnapshotSchedule>(name);
    const restored = await surviving.getJson<SnapshotSchedule>(name);
    if (present && restored && present.retain > restored.retain)
      states.writable(prefix).putJson(name, { ...restored, retain: present.retain });
  }
}
