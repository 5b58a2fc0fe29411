import { auditWork } from '@coffer/core-scheduler';
import type { SyncDeps } from './deps.ts';
import type { PlanInput } from './plan.ts';

/**
 * Audits and counts a change at a destination, which does not begin without its request entry.
 *
 * @throws RequestError `audit-failed`; what `push` throws
 */
export function auditPush(
  deps: SyncDeps,
  { namespace, target, destination }: PlanInput,
  { operation, name }: { readonly operation: 'update' | 'delete'; readonly name: string },
  push: () => Promise<void>,
): Promise<void> {
  const path = `sys/sync/destinations/${target.destination}/push`;
  const data = { mount_accessor: target.accessor, secret_name: target.secretName, external_name: name };
  return auditWork(deps, { namespace, path, operation, data }, async () => {
    let result = 'failure';
    try {
      await push();
      result = 'success';
    } finally {
      deps.meter.count('secrets_sync.operations', { type: destination.type, operation, result });
    }
  });
}
