import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Module } from '@nestjs/common';
import { RequestsInFlight } from '@coffer/core-pipeline';
import type { Log } from '@coffer/kernel';
import { Metrics } from '@coffer/metrics';
import { CofferNode } from '@coffer/node';
import { PluginRegistry, PluginRegistryModule } from '@coffer/sdk-nest';
import { managedKeyProviders } from '@coffer/seals';
import { WatchedImports } from '../importing/watched-imports.ts';
import { LogLevels } from '../logging/log-levels.ts';
import { LogMonitors } from '../logging/log-monitors.ts';
import { LOG } from '../logging/logging.module.ts';
import { PLUGINS } from '../plugins.ts';
import { RUNTIME } from '../settings/runtime.ts';
import type { ServerRuntime } from '../settings/runtime.ts';
import { SETTINGS } from '../settings/settings.ts';
import type { ServerSettings } from '../settings/settings.ts';
import { StorageModule } from '../storage/storage.module.ts';
import { STORE } from '../storage/store.ts';
import type { Store } from '../storage/store.ts';
import { certificateReadings } from '../telemetry/certificate-readings.ts';
import { deploymentOf } from './deployment.ts';
import { NodeLifecycle } from './node-lifecycle.ts';
import { Unsealings } from './unsealings.ts';

/** Long enough that nobody guesses it: all users share the folder for temporary files. */
const FOLDER_NAME_LENGTH = 16;

/** The node: what `sys/` speaks for, from sealed to active. */
@Module({
  imports: [StorageModule, PluginRegistryModule.forRoot(PLUGINS)],
  providers: [
    RequestsInFlight,
    Unsealings,
    { provide: WatchedImports, inject: [SETTINGS, RUNTIME, LOG], useFactory: makeWatchedImports },
    {
      provide: CofferNode,
      inject: [
        SETTINGS,
        RUNTIME,
        LOG,
        LogLevels,
        LogMonitors,
        STORE,
        PluginRegistry,
        RequestsInFlight,
        Metrics,
        Unsealings,
        WatchedImports,
      ],
      useFactory: makeNode,
    },
    NodeLifecycle,
  ],
  exports: [StorageModule, RequestsInFlight, Unsealings, WatchedImports, CofferNode, NodeLifecycle],
})
export class NodeModule {}

/** Where there is a folder of its own, with room for a store, the node works there. */
function makeWatchedImports({ storage }: ServerSettings, { clock, random }: ServerRuntime, log: Log): WatchedImports {
  const folder =
    storage.kind === 'raft'
      ? join(storage.path, 'import')
      : join(tmpdir(), `coffer-import-${random.base62(FOLDER_NAME_LENGTH)}`);
  return new WatchedImports({ folder, clock, log: log.named('import') });
}

function makeNode(
  settings: ServerSettings,
  { clock, random, plugins, clearFreedMemory, replaceWork }: ServerRuntime,
  log: Log,
  logLevels: LogLevels,
  logStreams: LogMonitors,
  store: Store,
  builtIn: PluginRegistry,
  inFlight: RequestsInFlight,
  meter: Metrics,
  unsealings: Unsealings,
  importJobs: WatchedImports,
): CofferNode {
  return new CofferNode({
    ...store,
    seals: settings.seals,
    ...(settings.entropy ? { entropy: settings.entropy } : {}),
    wrapsNothing: settings.wrapsNothing ?? false,
    plugins: plugins ?? builtIn,
    clearFreedMemory,
    replaceWork,
    externalPlugins: settings.externalPlugins,
    managedKeyProviders: managedKeyProviders(settings.kmsLibraries),
    clock,
    random: settings.entropy?.random ?? random,
    log,
    declaredStorageType: settings.declaredStorageType,
    clusterName: settings.clusterName,
    systemTtl: { defaultSeconds: settings.defaultLeaseTtlSeconds, maxSeconds: settings.maxLeaseTtlSeconds },
    cacheBytesMax: settings.cacheBytesMax,
    rawStorageEndpoint: settings.rawStorageEndpoint,
    compatibility: settings.compatibility,
    holdsFormat: settings.holdsFormat,
    auditLogFolders: settings.auditLogFolders,
    reservedFolders: settings.reservedFolders,
    sizeLimits: settings.sizeLimits,
    irrevocableLeaseSecondsMax: settings.irrevocableLeaseSecondsMax,
    hostsWithoutTls: settings.hostsWithoutTls,
    namespacesUseNodeIdentity: settings.namespacesUseNodeIdentity ?? false,
    userLockout: settings.userLockout ?? {},
    sanitizedConfig: settings.sanitized,
    logLevels,
    logStreams,
    importJobs,
    unsealed: unsealings.tell,
    hasSeeds: (settings.seeds ?? []).length > 0,
    inFlight,
    meter,
    deployment: deploymentOf(settings),
    certificates: () => certificateReadings(settings.listeners),
  });
}
