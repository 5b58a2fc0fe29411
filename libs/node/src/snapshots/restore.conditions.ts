import { END_COMMANDS, LEFTOVERS_PATH, awaitsTakeover } from '@coffer/core-records';
import { listedLeftovers } from '@coffer/rollback';
import type { NodeCondition } from '../conditions/node-subject.ts';

export const takeoverPending: NodeCondition = {
  code: 'takeover-pending',
  severity: 'critical',
  scope: 'cluster',
  effect: 'Restored leases stay valid in their systems after they expire, and scheduled rotations there wait.',
  remedy: 'Run the command if this cluster replaces the original. Never run it while the original is in use.',
  runbook: 'operations/backups.md#take-over',
  detect: ({ node }) => {
    const message = "This cluster has restored another cluster's snapshot, and has not taken over from it.";
    return awaitsTakeover(node) ? [{ message, command: [END_COMMANDS['takeover-pending']] }] : [];
  },
};

export const restoreLeftovers: NodeCondition = {
  code: 'restore-leftovers',
  severity: 'warning',
  scope: 'cluster',
  effect: 'Coffer never revokes these credentials, and does not know these passwords.',
  remedy: `List them with "coffer list -detailed ${LEFTOVERS_PATH}", and follow each remedy. Then run the command.`,
  runbook: 'operations/backups.md#what-stays-in-other-systems',
  detect: async ({ life }) => {
    if (!life.current || !life.replication) return [];
    const first = await listedLeftovers(life.replication).next();
    const message = 'A restore has rolled back the records of changes that remain in other systems.';
    return first.done ? [] : [{ message, command: ['coffer delete', `${LEFTOVERS_PATH}/all`] }];
  },
};
