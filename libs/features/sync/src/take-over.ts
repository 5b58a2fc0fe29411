import type { CoreRequestContext, IndirectAccess } from '@coffer/core-api';
import { mayRequest, permits } from '@coffer/core-authorizer';
import { trustedMs } from '@coffer/kernel';
import { RequestError, badRequest, wantsConfirmation } from '@coffer/sdk';
import { schedule } from './association-store.ts';
import type { SyncDeps } from './deps.ts';
import { activeAssociations } from './owned-objects.ts';
import { associationId, associations, viewIn } from './records.ts';
import { changeEach } from './refresh.ts';
import { mountOf } from './source.ts';

/**
 * Authorizes taking over a destination's associations whose owner is unknown or has lost the right.
 *
 * @returns what stores the new owner, after the commit. It makes due what waits to be sent. If the client asks
 *   for a confirmation, it then fails for the associations that keep their owner
 */
export async function takeOverAll(
  deps: SyncDeps,
  context: CoreRequestContext,
  destination: string,
): Promise<() => Promise<void>> {
  const { namespace, wrapTtlSeconds } = context.request;
  const rights = deps.owners().rights();
  const reads = new Map<string, IndirectAccess>();
  let hasDenied = false;
  for await (const { owner, target, ...found } of activeAssociations(deps, namespace, destination)) {
    const mount = mountOf(deps, target);
    if (!mount || !found.readPath || (owner && !(await rights.lossOf({ ...found, owner })))) continue;
    const read = { namespace, path: found.readPath, operation: 'read' } as const;
    const set = {
      namespace,
      path: found.path,
      operation: 'update',
      data: found.removal?.data,
      wrapTtlSeconds,
    } as const;
    if (permits(context, read) && mayRequest(context, set)) reads.set(associationId(target), { ...read, mount });
    else hasDenied = true;
  }
  const denied = 'associations that your policies do not let you set keep their owner';
  if (hasDenied && reads.size === 0) throw new RequestError('permission-denied', `permission denied: ${denied}`);
  await context.auditAccesses?.([...reads.values()]);
  const summary = `associations taken over: ${String(reads.size)}${hasDenied ? `; ${denied}` : ''}`;
  context.warn(summary);
  const owner = await deps.owners().of(context);
  return async () => {
    await changeEach(deps, { namespaceId: namespace.id, destination }, (tx, target, association) => {
      const id = associationId(target);
      if (!reads.has(id)) return;
      const isWaiting = association.isPending || association.failedAttempts > 0;
      if (isWaiting) schedule(tx, target, { ...association, owner }, trustedMs(deps.clock));
      else associations.put(viewIn(tx, namespace.id), id, { ...association, owner });
    });
    if (hasDenied && wantsConfirmation(context.request)) throw badRequest(summary);
  };
}
