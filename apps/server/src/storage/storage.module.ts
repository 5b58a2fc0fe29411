import { Module } from '@nestjs/common';
import { refuseIgnoredProtections } from '@coffer/config';
import type { Log } from '@coffer/kernel';
import { Metrics } from '@coffer/metrics';
import { InmemBackend, alwaysActive } from '@coffer/storage';
import { LOG } from '../logging/logging.module.ts';
import { RUNTIME } from '../settings/runtime.ts';
import type { ServerRuntime } from '../settings/runtime.ts';
import { SETTINGS } from '../settings/settings.ts';
import type { ServerSettings } from '../settings/settings.ts';
import { STORE } from './store.ts';
import type { Store } from './store.ts';

/** The storage, open: Raft's folder, a database, or memory. The node closes it. */
@Module({
  providers: [{ provide: STORE, inject: [SETTINGS, RUNTIME, LOG, Metrics], useFactory: openStore }],
  exports: [STORE],
})
export class StorageModule {}

/** Each kind is loaded only where it is used. @throws ConfigError, StorageError */
async function openStore(settings: ServerSettings, runtime: ServerRuntime, log: Log, metrics: Metrics): Promise<Store> {
  const { storage, apiAddress, clusterAddress } = settings;
  if (storage.kind === 'raft') {
    const { openRaftStore } = await import('./raft-store.ts');
    return openRaftStore(storage, settings, runtime, log, metrics);
  }
  if (storage.kind === 'remote') {
    const { openRemoteStore } = await import('./remote-store.ts');
    return openRemoteStore(storage, settings, runtime, log, metrics);
  }
  refuseIgnoredProtections(settings.ignoredProtections ?? []);
  const self = { nodeId: 'inmem', apiAddress, clusterAddress };
  return { backend: storage.backend ?? new InmemBackend(), ha: alwaysActive(self, runtime.clock.nowMs()) };
}
