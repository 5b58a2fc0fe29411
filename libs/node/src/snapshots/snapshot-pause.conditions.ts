import type { Finding } from '@coffer/core-api';
import { SCHEDULES } from '@coffer/core-system';
import type { SnapshotSchedule } from '@coffer/core-system';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NodeCondition, NodeSubject } from '../conditions/node-subject.ts';

/** It reads storage, since the scheduler does not run under a restore hold. */
async function* pausedSchedules({ life, snapshots }: NodeSubject): AsyncGenerator<Finding> {
  const view = life.unsealed().router.mount(ROOT_NAMESPACE, 'sys/')?.context.view;
  if (!view || !snapshots || life.replication?.mode === 'secondary') return;
  for (const name of await view.list(SCHEDULES)) {
    const schedule = await view.getJson<SnapshotSchedule>(SCHEDULES + name);
    const path = `sys/storage/raft/snapshot-auto/config/${name}`;
    const message = `The snapshot schedule ${name} is paused because it was restored from another cluster.`;
    if (schedule && snapshots.schedules.isPaused(schedule))
      yield { path, message, command: ['coffer write', '-f', path] };
  }
}

export const snapshotPaused: NodeCondition = {
  code: 'snapshot-paused',
  severity: 'warning',
  scope: 'cluster',
  effect: 'The schedule saves no backups.',
  remedy: 'Make sure that this cluster should save its snapshots to the same destination.',
  runbook: 'operations/paused-work.md#reasons',
  detect: (subject) => Array.fromAsync(pausedSchedules(subject)),
};
