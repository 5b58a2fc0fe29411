import type { ConditionInfo } from '@coffer/core-api';
import { PART_CONDITIONS } from '@coffer/core-parts';
import { clockConditions } from '../clock/clock.conditions.ts';
import { membershipConditions } from '../cluster/membership.conditions.ts';
import { storageConditions } from '../cluster/storage.conditions.ts';
import { integrityConditions } from '../integrity/integrity.conditions.ts';
import { listenerCertificateExpiry } from '../monitoring/listener.conditions.ts';
import { formatHold, restartRequired } from '../upgrade.conditions.ts';
import { linkConditions } from '../replication/link.conditions.ts';
import { snapshotFailing } from '../snapshots/snapshot-failure.conditions.ts';
import { pauseConditions } from '../replication/pause.conditions.ts';
import { restoreLeftovers, takeoverPending } from '../snapshots/restore.conditions.ts';
import { snapshotPaused } from '../snapshots/snapshot-pause.conditions.ts';
import { sealConditions } from '../seals/seal.conditions.ts';
import { protectionIgnored } from '../configuration.conditions.ts';
import { deploymentChecks } from '../deployment.checks.ts';
import { mountChecks } from '../mounts.checks.ts';
import { sealChecks } from '../seals/seal.checks.ts';
import { backupCheck } from '../snapshots/backup.checks.ts';
import { engineConditions } from './engine-conditions.ts';
import type { PluginList } from './engine-conditions.ts';
import type { NodeCondition } from './node-subject.ts';

export const NODE_CONDITIONS: readonly NodeCondition[] = [
  ...deploymentChecks,
  backupCheck,
  ...sealChecks,
  ...mountChecks,
  ...clockConditions,
  ...sealConditions,
  ...linkConditions,
  snapshotFailing,
  ...membershipConditions,
  ...storageConditions,
  ...pauseConditions,
  snapshotPaused,
  takeoverPending,
  restoreLeftovers,
  ...integrityConditions,
  formatHold,
  restartRequired,
  protectionIgnored,
  listenerCertificateExpiry,
];

/** No node detects this one: it stands for the conditions of a node that did not send them. */
export const NODE_UNREACHABLE: ConditionInfo = {
  code: 'node-unreachable',
  severity: 'warning',
  scope: 'node',
  effect: "The node's conditions are unknown. If it is down or sealed, it serves no clients and does not vote.",
  remedy: 'Start and unseal the node. If it is running, check the network to its cluster port, and its version.',
  runbook: 'operations/runbooks.md#a-node-is-down',
};

/** All conditions and production checks. */
export function conditionTypes(plugins: PluginList): readonly ConditionInfo[] {
  return [NODE_UNREACHABLE, ...NODE_CONDITIONS, ...engineConditions(plugins), ...PART_CONDITIONS];
}
