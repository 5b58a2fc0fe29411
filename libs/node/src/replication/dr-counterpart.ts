import type { Access, CoreRequestContext } from '@coffer/core-api';
import { coreContext, hasCapability, requireAccess } from '@coffer/core-authorizer';
import type { Records } from '@coffer/replication';
import type { RequestContext } from '@coffer/sdk';

/** Whether only a rule that names performance replication grants the request, and none covers it for DR. */
function isGrantedByName({ principal, request }: CoreRequestContext, counterpart: Access): boolean {
  // Only a wildcard matches a type of replication that does not exist.
  const other = { ...counterpart, path: request.path.replace('/performance/', '/other/') };
  return !hasCapability(principal, other) && !hasCapability(principal, counterpart);
}

/** Whether an ID is that of a DR-only site, or of an unused token for one. */
export function isDrSite({ set }: Records, id: unknown): boolean {
  const unused = set?.activations.filter(({ usedBy, isRevoked }) => usedBy === undefined && !isRevoked) ?? [];
  return [...(set?.sites ?? []), ...unused].some((site) => site.id === id && !site.performance);
}

/**
 * An operation below `performance/` does what the one below `dr/` does, so the rules for that one hold too.
 *
 * @throws RequestError `permission-denied`
 */
export function authorizeDrCounterpart(context: RequestContext, actsOnDrSite: boolean): void {
  const core = coreContext(context);
  const { request, verifiedMfa, authorizations } = core;
  const path = request.path.replace('/performance/', '/dr/');
  const counterpart: Access = { ...request, path, operation: 'update', verifiedMfa, authorizations };
  const only = !actsOnDrSite && isGrantedByName(core, counterpart) ? 'restrictions' : undefined;
  const message = `permission denied: a policy denies ${path}, or the rule for this path must require the same approval and MFA`;
  requireAccess(core, { ...counterpart, only }, message);
}
