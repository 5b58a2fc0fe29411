import type { ConditionType, Finding } from '@coffer/core-api';
import { loopShare } from '@coffer/kernel';
import { DUE, parseDueName, readAssociation } from './association-store.ts';
import type { SyncService } from './sync-service.ts';

const COUNTED_MAX = 5000;

async function* failingDestinations({ deps: { barrier, namespaces } }: SyncService): AsyncGenerator<Finding> {
  const keys = await barrier.keys({ from: DUE.retry.prefix, to: `${DUE.retry.prefix}~`, limit: COUNTED_MAX });
  const retries = keys.map((key) => parseDueName(DUE.retry.nameOf(key)));
  for (const targets of Map.groupBy(retries, (one) => `${one.namespaceId}/${one.destination}`).values())
    for (const target of targets) {
      await loopShare();
      // A secret of a locked namespace or a held mount is retried too, although it only waits.
      const failure = (await readAssociation(barrier, target))?.failures.find(({ status }) => status !== 'PENDING');
      const namespace = failure && (await namespaces.byId(target.namespaceId));
      if (!namespace) continue;
      const path = `sys/sync/destinations/${target.destination}`;
      const count = `${keys.length === COUNTED_MAX ? 'at least ' : ''}${String(targets.length)}`;
      const pause = failure.status === 'CLIENT_SIDE_ERROR' ? 'rejects the credentials' : 'applies a rate limit';
      const message = `Sync to ${target.destination} fails for ${count} of its secrets${failure.isPause ? `: it ${pause}` : ''}.`;
      yield { namespace, path, message, command: ['coffer write', '-force', path] };
      break;
    }
}

export const syncFailing: ConditionType<SyncService> = {
  code: 'sync-failing',
  severity: 'warning',
  scope: 'namespace',
  effect: 'The copies keep their former values.',
  remedy: 'Fix the cause that "coffer sync status" shows. The command then retries at once.',
  runbook: 'operations/sync.md#status-and-errors',
  detect: (service) => Array.fromAsync(failingDestinations(service)),
};
