import { definePart } from '@coffer/core-define-part';
import { gauge } from '@coffer/metrics';
import { associationPaths } from './associations.path.ts';
import { configPaths } from './config.path.ts';
import { copyDependents } from './copy-dependents.ts';
import { NEEDS } from './deps.ts';
import { destinationPaths } from './destinations.path.ts';
import { githubAppPaths } from './github-apps.path.ts';
import { syncRecordKinds } from './record-kinds.ts';
import { statusPaths } from './status.path.ts';
import { SyncService } from './sync-service.ts';
import { syncFailing } from './sync-failure.conditions.ts';
import { syncPaused } from './sync-pause.conditions.ts';
import { syncHooks } from './sync.hooks.ts';

/** Copies secrets to external stores, and keeps the copies current. */
export const sync = definePart({
  name: 'sync',
  needs: NEEDS,
  uses: ['events', 'owners'],
  create: (deps) => new SyncService({ ...deps, log: deps.log.named('core').named('sync') }),
  background: { sync: (service) => service.activate() },
  deactivate: (service) => service.deactivate(),
  stop: (service) => service.deactivate(),
  dependents: ({ deps }, search) => copyDependents(deps, search),
  hooks: syncHooks,
  readings: (service) => [
    gauge('secrets_sync.pending', service?.figures?.pending ?? 0),
    gauge('secrets_sync.failing', service?.figures?.failing ?? 0),
    gauge('secrets_sync.paused', Number(service?.figures?.isPaused ?? false)),
  ],
  records: syncRecordKinds,
  conditions: [syncPaused, syncFailing],
  paths: [...configPaths, ...destinationPaths, ...associationPaths, ...statusPaths, ...githubAppPaths],
});
