import { whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { ROOT_NAMESPACE, RequestError } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { CoreServices } from '../node-status.ts';
import type { Run } from '../run.ts';

/** As Vault does, before it is asked who the client is. @throws RequestError as `Authorizer.requireOpen` */
export function refuseClosedNamespace({ request, aboutNode }: Run, { authorizer }: CoreServices): MaybePromise<void> {
  if (!aboutNode) return authorizer.requireOpen(request);
}

/**
 * Nothing is written into a namespace that was removed while the request was under way: nobody would find it there.
 *
 * @throws RequestError `no-route`
 */
export function refuseGone(
  { request: { namespace } }: Pick<Run, 'request'>,
  { namespaces }: CoreServices,
  transaction: Transaction,
): MaybePromise<void> {
  if (namespace.id === ROOT_NAMESPACE.id) return;
  return whenReady(namespaces.isThere(transaction, namespace), (isThere) => {
    if (!isThere) throw new RequestError('no-route', 'namespace not found');
  });
}
