/* A restore does not lower a schedule's `retain`: its next run would delete the snapshots that were kept since. */
import { encodeJson } from '@coffer/core-records';
import { SCHEDULES } from '@coffer/core-system';
import type { SnapshotSchedule } from '@coffer/core-system';
import type { ComparedStates } from '../comparison/compared-states.ts';
import type { Additions } from './renewals.ts';

/**
 * Gives each restored schedule the `retain` of the present one of its name, if that is larger.
 *
 * @param systemPrefix the storage prefix of the `sys/` mount
 * @throws for a schedule that cannot be decrypted or parsed
 */
export async function keepRetention(states: ComparedStates, systemPrefix: string, added: Additions): Promise<void> {
  const prefix = systemPrefix + SCHEDULES;
  const { replaced, surviving } = states.views(prefix);
  for (const name of await replaced.list('')) {
    const present = await replaced.getJson<SnapshotSchedule>(name);
    const restored = await surviving.getJson<SnapshotSchedule>(name);
    if (present && restored && present.retain > restored.retain)
      added.records.set(prefix + name, encodeJson({ ...restored, retain: present.retain }));
  }
}
