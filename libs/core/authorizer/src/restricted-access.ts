import type { Operation, Request } from '@coffer/sdk';
import type { Acl, RequiredMfa } from '@coffer/core-api';
import { missingMfa } from './conditions.ts';

/** See `Caller.isRestricted`. @param path within the request's namespace */
export function isRestricted(
  acl: Acl,
  request: Request,
  path: string,
  operation: Operation,
  verifiedMfa?: readonly RequiredMfa[],
): boolean {
  const { namespace, wrapTtlSeconds } = request;
  // Page parameters belong to the list, not to the reads of its entries.
  const data = operation === 'read' ? {} : request.data;
  const decision = acl.decide(namespace, path, operation, data, wrapTtlSeconds);
  if (decision.allowed) return decision.controlGroup !== undefined || missingMfa(decision, verifiedMfa).length > 0;
  return acl.denies(namespace, path, operation) || acl.capabilities(namespace, path).some((has) => has === operation);
}

/** See `Caller.isDenied`. A scan must not list a folder whose own list requires MFA. */
export function isDenied(
  acl: Acl,
  { namespace, wrapTtlSeconds }: Request,
  path: string,
  operation: Operation,
  verifiedMfa?: readonly RequiredMfa[],
): boolean {
  if (acl.denies(namespace, path, operation)) return true;
  return (
    operation === 'list' &&
    missingMfa(acl.decide(namespace, path, operation, {}, wrapTtlSeconds), verifiedMfa).length > 0
  );
}
