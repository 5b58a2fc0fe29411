import type { CorePath } from '@coffer/core-api';
import { wellKnownLabels } from '@coffer/core-mounts';
import { pathsOfParts } from '@coffer/core-parts';
import { recoverPaths } from '@coffer/core-secrets';
import {
  absentFeaturePaths,
  activationFlagPaths,
  autopilotPaths,
  corsPaths,
  counterPaths,
  exportKeyPath,
  generateRootPaths,
  healthPaths,
  importJobPaths,
  importPaths,
  internalUiPaths,
  introspectionPaths,
  keyStatusPaths,
  loggerPaths,
  monitorPaths,
  mountPaths,
  openApiPaths,
  pluginRuntimePaths,
  profilingPaths,
  raftPaths,
  raftSnapshotPaths,
  snapshotAutoPaths,
  raftStatusPaths,
  raftVerifyPaths,
  rawPaths,
  rekeyPaths,
  remountPaths,
  routingPaths,
  sealBackendPaths,
  sealPaths,
  toolsPaths,
  uiHeaderPaths,
  uiPaths,
  versionHistoryPaths,
} from '@coffer/core-system';
import type { Counters, Introspection, NodeOperations } from '@coffer/core-system';
import { withEffect } from '@coffer/sdk';
import type { DecryptionCheck } from './integrity/decryption-check.ts';
import { nameRecords } from './integrity/name-records.ts';
import type { NodeParts } from './node-parts.ts';
import { ProcessProfiles } from './monitoring/process-profiles.ts';
import type { NodeReplication } from './replication/node-replication.ts';
import { performancePaths } from './replication/performance.path.ts';
import { primaryPaths } from './replication/primary.path.ts';
import { secondaryPaths } from './replication/secondary.path.ts';
import { replicationStatusPaths } from './replication/status.path.ts';
import type { NodeSnapshots } from './snapshots/cluster-snapshots.ts';
import { leftoverPaths } from './snapshots/leftovers.path.ts';
import { restoreHoldPath } from './snapshots/restore-hold.path.ts';
import type { NodeServices } from './services.ts';
import type { ClockHold } from './clock/clock-hold.ts';
import { clockPaths } from './clock/clock.path.ts';
import type { FormatKeeper } from './format-keeper.ts';
import { upgradePaths } from './upgrade.path.ts';
import type { ClusterConditions } from './conditions/cluster-conditions.ts';
import { checkPaths } from './conditions/checks.path.ts';
import { conditionsPath } from './conditions/conditions.path.ts';
import { publicConditions } from './conditions/visible-conditions.ts';
import { derivationKeyPath } from './seals/derivation-key.path.ts';
import { withNodesLeaving } from './cluster/leaving-nodes.ts';

/** What `sys/` needs besides the node and its services. */
export interface SystemParts extends Pick<
  NodeParts,
  | 'plugins'
  | 'random'
  | 'rawStorageEndpoint'
  | 'systemTtl'
  | 'raft'
  | 'logLevels'
  | 'logStreams'
  | 'clock'
  | 'importJobs'
  | 'markedFormat'
> {
  readonly formats: FormatKeeper;
  readonly introspection: Introspection;
  readonly conditions: ClusterConditions;
  readonly clockHold: ClockHold;
  readonly snapshots: NodeSnapshots | undefined;
  readonly replication?: NodeReplication | undefined;
  readonly decryptionCheck?: DecryptionCheck | undefined;
}

/**
 * All of `sys/`: what parts of the core declare, and what speaks for the node itself. A path is closed to child
 * namespaces unless it declares otherwise.
 *
 * @param services throws while sealed; paths that are served then do not ask for it
 */
export function systemPaths(
  node: NodeOperations,
  services: () => NodeServices,
  parts: SystemParts,
): readonly CorePath<unknown>[] {
  const { systemTtl } = parts;
  const mounts = (): NodeServices['mounts'] => services().mounts;
  const hasServingSites = (): boolean => node.performanceMode?.() === 'primary';
  const managedKeys = (): NodeServices['managedKeys'] => services().managedKeys;
  const leases = (): NodeServices['leases'] => services().leases;
  const mountDeps = {
    mounts,
    leases,
    hooks: () => services().hooks,
    managedKeys,
    hasServingSites,
    plugins: parts.plugins,
    version: node.version,
    systemTtl,
  };
  const readers = {
    router: () => services().router,
    namespaces: () => services().namespaces,
    version: node.version,
  };
  return [
    ...healthPaths(node, publicConditions),
    ...withEffect('site', sealPaths(node)),
    ...sealBackendPaths(node),
    ...mountPaths('secret', mountDeps),
    ...mountPaths('auth', mountDeps),
    ...remountPaths({ mounts, namespaces: readers.namespaces }),
    ...storagePaths(services, parts),
    ...snapshotPaths(services, parts),
    ...withEffect(
      'ordinary',
      keyStatusPaths(() => services().barrier),
    ),
    derivationKeyPath(services),
    exportKeyPath(() => services().barrier),
    ...introspectionPaths(parts.introspection),
    ...loggerPaths(parts.logLevels),
    ...(parts.logStreams ? monitorPaths(parts.logStreams) : []),
    ...profilingPaths(new ProcessProfiles(parts.clock)),
    ...counterPaths(() => countersOf(services())),
    ...versionHistoryPaths,
    ...activationFlagPaths,
    ...corsPaths,
    ...withEffect('ordinary', importPaths),
    ...(parts.importJobs ? withEffect('ordinary', importJobPaths(parts.importJobs)) : []),
    ...uiHeaderPaths,
    ...uiPaths,
    ...openApiPaths(readers),
    ...internalUiPaths({ mounts, systemTtl, ...readers }),
    ...routingPaths({ ...readers, wellKnownLabels: () => wellKnownLabels(services().router, services().barrier) }),
    ...partPaths(node, parts),
    ...pathsOfParts(services),
  ].map((path: CorePath<unknown>) => ({ ...path, rootNamespaceOnly: path.rootNamespaceOnly ?? true }));
}

function storagePaths(services: () => NodeServices, parts: SystemParts): readonly CorePath<unknown>[] {
  const { raft } = parts;
  if (!raft) return [];
  const decryption = (): DecryptionCheck['status'] => parts.decryptionCheck?.status;
  return withEffect('site', [
    ...raftPaths(raft, (serverId, remove) => withNodesLeaving(services().hooks, (id) => id === serverId, remove)),
    ...raftStatusPaths(raft, () => services().audit.figures.freeBytes, decryption),
    ...raftVerifyPaths(raft, decryption, (keys, context) => nameRecords(keys, services(), context)),
    ...autopilotPaths(raft),
  ]);
}

function snapshotPaths(services: () => NodeServices, parts: SystemParts): readonly CorePath<unknown>[] {
  const { snapshots, replication, decryptionCheck } = parts;
  if (!snapshots) return [];
  return [
    ...withEffect('site', [
      ...raftSnapshotPaths(snapshots, () => decryptionCheck?.status?.status === 'failed'),
      restoreHoldPath(replication, parts.conditions),
      ...leftoverPaths(replication),
      ...snapshotAutoPaths(snapshots.schedules),
    ]),
    ...recoverPaths(snapshots, () => services().secrets),
  ];
}

function partPaths(node: NodeOperations, parts: SystemParts): readonly CorePath<unknown>[] {
  return [
    ...withEffect(
      'ordinary',
      rekeyPaths({ rekey: () => node.attempts.rekey(), recovery: () => node.attempts.recoveryRekey() }),
    ),
    ...withEffect('ordinary', generateRootPaths({ generateRoot: () => node.attempts.generateRoot() })),
    ...withEffect('site', replicationStatusPaths(parts.replication)),
    ...withEffect('site', primaryPaths(parts.replication)),
    ...withEffect('site', secondaryPaths(parts.replication)),
    ...withEffect('site', performancePaths(parts.replication)),
    ...upgradePaths(parts.formats, parts.markedFormat),
    ...clockPaths(parts.clockHold),
    ...checkPaths(parts.conditions),
    conditionsPath(parts.conditions, node),
    ...pluginRuntimePaths,
    ...absentFeaturePaths,
    ...toolsPaths(parts.random),
    ...(parts.rawStorageEndpoint ? rawPaths : []),
  ];
}

function countersOf(services: NodeServices): Counters {
  return {
    tokens: (namespace) => services.tokens.count(namespace),
    entities: (namespace) => services.identity.count(namespace),
  };
}
