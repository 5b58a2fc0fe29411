import type { NodeCondition } from './conditions/node-subject.ts';
import { DATA_FORMAT } from './version.ts';

export const formatHold: NodeCondition = {
  code: 'format-hold',
  severity: 'warning',
  scope: 'cluster',
  effect: 'Features and snapshots that need the new data format are rejected.',
  remedy: 'Upgrade all nodes of all sites. Finalize once you are sure to keep this release: there is no rollback.',
  runbook: 'operations/upgrades.md#rolling-back',
  detect: async ({ life: { formats, replication } }) => {
    // Only the primary can finalize, and it reports the holds of its secondaries.
    if (replication?.mode === 'secondary' || formats.holders.length === 0) return [];
    const format = await formats.current();
    const message = `The data format stays at ${String(format)}: hold_data_format is set on ${formats.holders.join(', ')}.`;
    return format < DATA_FORMAT ? [{ message, command: ['coffer operator upgrade finalize'] }] : [];
  },
};

export const restartRequired: NodeCondition = {
  code: 'restart-required',
  severity: 'warning',
  scope: 'node',
  effect: 'The node lacks the fixes of the installed program, and runs that program after its next restart or crash.',
  remedy: 'Restart and unseal the node: the standbys first, and the active node last.',
  runbook: 'operations/upgrades.md#installing-without-a-restart',
  detect: ({ parts }) => parts.deployment.restartFindings(),
};
