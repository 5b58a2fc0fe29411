import type { Operation, Request } from '@coffer/sdk';
import type { Acl } from '@coffer/core-api';

/** See `Caller.isRestricted`. @param path within the request's namespace */
export function isRestricted(acl: Acl, request: Request, path: string, operation: Operation): boolean {
  const { namespace, wrapTtlSeconds } = request;
  // Page parameters belong to the list, not to the reads of its entries.
  const data = operation === 'read' ? {} : request.data;
  const { allowed, controlGroup } = acl.decide(namespace, path, operation, data, wrapTtlSeconds);
  if (allowed) return controlGroup !== undefined;
  return acl.denies(namespace, path, operation) || acl.capabilities(namespace, path).some((has) => has === operation);
}
