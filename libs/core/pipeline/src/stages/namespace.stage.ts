import type { MaybePromise } from '@coffer/kernel';
import { ROOT_NAMESPACE, RequestError } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { UnsealedRun } from '../run.ts';

/** As Vault does, before a token or policy can be rejected. @throws RequestError as `Authorizer.requireOpenTo` */
export function refuseClosedNamespace({ request, aboutNode, services }: UnsealedRun): MaybePromise<void> {
  return aboutNode ? undefined : services.authorizer.requireOpenTo({ request }, request);
}

/**
 * Nothing is written into a namespace that was removed while the request was under way: nobody would find it there.
 *
 * @throws RequestError `no-route`
 */
export async function requireNamespaceExists(
  { request: { namespace }, services }: UnsealedRun,
  transaction: Transaction,
): Promise<void> {
  if (namespace.id !== ROOT_NAMESPACE.id && !(await services.namespaces.isThere(transaction, namespace)))
    throw new RequestError('no-route', 'namespace not found', { detail: { type: 'namespace-not-found' } });
}
