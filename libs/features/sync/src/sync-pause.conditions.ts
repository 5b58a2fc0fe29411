import type { ConditionType } from '@coffer/core-api';
import { isInEffect } from '@coffer/core-records';
import { hasAny, readConfig } from './association-store.ts';
import { destinations, readerIn } from './records.ts';
import type { SyncService } from './sync-service.ts';

export const syncPaused: ConditionType<SyncService> = {
  code: 'sync-paused',
  severity: 'warning',
  scope: 'cluster',
  effect: 'No change of a secret reaches its copies.',
  remedy: 'End any pause of the whole cluster, and make sure that no other cluster syncs to the same destinations.',
  runbook: 'operations/sync.md#after-a-restore-or-a-promotion',
  detect: async ({ deps }) => {
    const config = await readConfig(deps.barrier);
    if (!isInEffect(deps, 'sync-paused', config)) return [];
    const message = `Secrets sync is paused after a ${String(config.pausedBy)}: copies may be newer than their secrets.`;
    return [{ message, sinceMs: config.rolledBackMs, command: ['coffer write', '-f', 'sys/sync/resume'] }];
  },
  affects: async ({ deps: { barrier, namespaces } }, within) => {
    for await (const { id } of namespaces.within(within))
      if (await hasAny(readerIn(barrier, id), destinations.prefix)) return true;
    return false;
  },
};
