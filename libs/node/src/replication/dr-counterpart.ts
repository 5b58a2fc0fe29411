import { isDeepStrictEqual } from 'node:util';
import type { Acl, Decision, Router } from '@coffer/core-api';
import { coreContext, decide, missingMfa } from '@coffer/core-authorizer';
import type { Records } from '@coffer/replication';
import { RequestError } from '@coffer/sdk';
import type { Request, RequestContext } from '@coffer/sdk';

/** Whether only a rule that names performance replication grants the request, and none covers it for DR. */
function isGrantedByName(acl: Acl, { namespace, path }: Request, counterpart: string): boolean {
  const mayUpdate = (other: string): boolean => acl.capabilities(namespace, other).includes('update');
  // Only a wildcard matches a type of replication that does not exist.
  const isByWildcard = mayUpdate(path.replace('/performance/', '/other/'));
  return !isByWildcard && !mayUpdate(counterpart) && !acl.denies(namespace, counterpart, 'update');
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
export function authorizeDrCounterpart(context: RequestContext, router: Router, actsOnDrSite: boolean): void {
  const { acl, token, request } = coreContext(context);
  if (!acl || !token) throw new RequestError('permission-denied');
  const { namespace, data, wrapTtlSeconds, connection } = request;
  const counterpart = request.path.replace('/performance/', '/dr/');
  if (!actsOnDrSite && isGrantedByName(acl, request, counterpart)) return;
  const decisionOn = (path: string): Decision =>
    decide({ acl, token, connection }, { namespace, path, operation: 'update', data, wrapTtlSeconds }, router);
  const [passed, wanted] = [decisionOn(request.path), decisionOn(counterpart)];
  if (!wanted.allowed) throw new RequestError('permission-denied', `permission denied: a policy denies ${counterpart}`);
  const lacksApproval = wanted.controlGroup && !isDeepStrictEqual(wanted.controlGroup, passed.controlGroup);
  if (lacksApproval || missingMfa(wanted, passed.mfaMethods).length > 0)
    throw new RequestError(
      'permission-denied',
      `permission denied: the rule for this path must require the same approval and MFA as that for ${counterpart}`,
    );
}
