import type { Command, CommandGroup } from '../command.ts';
import { accessReviewCommands } from './access-review.ts';
import { accessUnused } from './access-unused.ts';
import { agentCommands } from './agent.ts';
import { approvalCommands } from './approval.ts';
import { debugCommands } from './debug.ts';
import { eventsCommands } from './events.ts';
import { accessRemove } from './access-remove.ts';
import { temporaryAccessCommands } from './access-temporary.ts';
import { incidentCommands } from './incident.ts';
import { mcpCommands } from './mcp.ts';
import { monitorCommands } from './monitor.ts';
import { upgradeCheck, upgradeFinalize, upgradeStatus } from './operator/operator-upgrade.ts';
import { operatorExportCommands } from './operator/export.ts';
import { operatorUsageCommands } from './operator/operator-usage.ts';
import { tokenListCommands } from './token-list.ts';
import { versionHistoryCommands } from './version-history.ts';
import { genericCommands } from './generic.ts';
import { kvExpiryCommands } from './kv/kv-expiry.ts';
import { kvLeaksCommand } from './kv/kv-leaks.ts';
import { kvMetadataCommands } from './kv/kv-metadata.ts';
import { kvRestoreCommands } from './kv/kv-restore.ts';
import { kvRotationCommands } from './kv/kv-rotation.ts';
import { kvSearchCommands } from './kv/kv-search.ts';
import { kvUsageCommands } from './kv/kv-usage.ts';
import { kvTransferCommands } from './kv/kv-transfer.ts';
import { kvValuesCommands } from './kv/kv-values.ts';
import { kvCommands } from './kv/kv.ts';
import { loginCommands } from './login.ts';
import { versionCommands } from './version.ts';
import { printTokenCommands } from './print-token.ts';
import { unwrapCommands } from './unwrap.ts';
import { leaseCommands } from './lease.ts';
import { auditCommands } from './audit.ts';
import { pathHelpCommands } from './path-help.ts';
import { namespaceCommands } from './namespace.ts';
import { completionCommands } from './completion.ts';
import { serverCommands } from './server.ts';
import { snapshotVerifyCommand } from './operator/snapshot-verify.ts';
import { importHoldCommands } from './operator/import-hold.ts';
import { importVerifyCommand } from './operator/import-verify.ts';
import { operatorImportCommands } from './operator/operator-import.ts';
import { operatorMigrateCommands } from './operator/operator-migrate.ts';
import { operatorSnapshotCommands } from './operator/operator-snapshot.ts';
import { operatorAutopilotCommands } from './operator/operator-autopilot.ts';
import { operatorSharesCommands } from './operator/operator-shares.ts';
import { pkiCommands } from './pki.ts';
import { pluginInstallCommand } from './plugin/plugin-install.ts';
import { pluginChangeCommands } from './plugin/plugin-changes.ts';
import { pluginRuntimeCommands } from './plugin/plugin-runtime.ts';
import { pluginCommands } from './plugin/plugin.ts';
import { mountCommands } from './mounts.ts';
import { operatorCommands } from './operator/operator.ts';
import { operatorRaftCommands } from './operator/operator-raft.ts';
import { raftStatusCommand } from './operator/operator-raft-status.ts';
import { replicationStatusCommand } from './operator/replication-status.ts';
import { lostWritesCommand } from './operator/lost-writes.ts';
import { raftRepairCommand } from './operator/operator-raft-repair.ts';
import { raftVerifyCommand } from './operator/operator-raft-verify.ts';
import { repeatRevocationsCommand } from './operator/repeat-revocations.ts';
import { replicationSwitchCommand } from './operator/replication-switch.ts';
import { policyCommands } from './policy/policy.ts';
import { projectCommands } from './project.ts';
import { runCommand } from './run.ts';
import { sshCommands } from './ssh.ts';
import { statusCommands } from './status.ts';
import { syncCommands } from './sync.ts';
import { tokenCommands } from './token.ts';
import { transitImportCommands } from './transit-import.ts';
import { trialClusterCommand } from './trial-cluster.ts';

/** Every command. */
export const COMMANDS: readonly Command[] = [
  ...genericCommands,
  ...kvCommands,
  ...kvMetadataCommands,
  ...kvExpiryCommands,
  kvLeaksCommand,
  ...kvRestoreCommands,
  ...kvRotationCommands,
  ...kvSearchCommands,
  ...kvUsageCommands,
  ...kvTransferCommands,
  ...kvValuesCommands,
  ...loginCommands,
  ...versionCommands,
  ...versionHistoryCommands,
  ...monitorCommands,
  ...eventsCommands,
  ...debugCommands,
  ...printTokenCommands,
  ...unwrapCommands,
  ...approvalCommands,
  ...leaseCommands,
  ...accessReviewCommands,
  accessUnused,
  ...auditCommands,
  ...incidentCommands,
  accessRemove,
  ...temporaryAccessCommands,
  ...pathHelpCommands,
  ...namespaceCommands,
  ...completionCommands,
  ...serverCommands,
  ...agentCommands,
  ...mcpCommands,
  ...operatorImportCommands,
  ...importHoldCommands,
  importVerifyCommand,
  ...operatorMigrateCommands,
  ...operatorSnapshotCommands,
  snapshotVerifyCommand,
  ...operatorAutopilotCommands,
  ...operatorSharesCommands,
  ...pkiCommands,
  ...pluginCommands,
  ...pluginChangeCommands,
  pluginInstallCommand,
  ...pluginRuntimeCommands,
  ...mountCommands,
  ...operatorCommands,
  upgradeCheck,
  upgradeFinalize,
  upgradeStatus,
  ...operatorExportCommands,
  ...operatorUsageCommands,
  ...operatorRaftCommands,
  raftStatusCommand,
  raftVerifyCommand,
  raftRepairCommand,
  replicationStatusCommand,
  replicationSwitchCommand,
  lostWritesCommand,
  repeatRevocationsCommand,
  ...policyCommands,
  ...projectCommands,
  runCommand,
  ...sshCommands,
  ...statusCommands,
  ...syncCommands,
  ...tokenCommands,
  ...tokenListCommands,
  ...transitImportCommands,
  trialClusterCommand,
];

const group = (name: string, synopsis: string): CommandGroup => ({
  name,
  synopsis,
  help: `${synopsis}. The commands below have help of their own: "vault ${name} <subcommand> -h".`,
});

/** Words with commands below them. */
export const GROUPS: readonly CommandGroup[] = [
  group('access', 'Request, review and remove access'),
  group('approval', 'Review and collect requests that need approval'),
  group('audit', 'Interact with audit devices'),
  group('auth', 'Interact with auth methods'),
  group('events', 'Interact with event notifications'),
  group('incident', 'Respond to a leaked token'),
  group('kv', 'Interact with the Key-Value storage'),
  group('kv metadata', 'Interact with the metadata of Key-Value storage'),
  group('kv rotation', 'Rotate values of secrets through your endpoint'),
  group('lease', 'Interact with leases'),
  group('namespace', 'Interact with namespaces'),
  group('operator', 'Perform operator-specific tasks'),
  group('operator upgrade', 'Check and finalize an upgrade'),
  group('operator clock', 'Check and confirm the time after a clock jump'),
  group('operator raft', 'Interact with the Raft storage'),
  group('operator raft snapshot', 'Restores and saves snapshots of the Raft storage'),
  group('operator raft autopilot', 'Interact with autopilot'),
  group('operator replication', 'Interact with DR replication'),
  group('pki', 'Interact with PKI secrets engines'),
  group('plugin', 'Interact with the plugin catalog'),
  group('plugin runtime', 'Interact with the catalog of plugin runtimes'),
  group('policy', 'Interact with policies'),
  group('print', 'Prints runtime configurations'),
  group('project', 'Manage projects, their members and the project file'),
  group('secrets', 'Interact with secrets engines'),
  group('sync', 'Check the secrets that are synced to external stores'),
  group('token', 'Interact with tokens'),
  group('transit', 'Interact with Transit secrets engines'),
];
