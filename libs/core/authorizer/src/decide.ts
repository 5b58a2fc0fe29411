import type { Access, Decision, Principal } from '@coffer/core-api';
import { isApproved } from './approvals.ts';
import { deny, isGrant, missingMfa, withConditions } from './decision.ts';
import { needsSudo } from './needs-sudo.ts';
import { ordinaryAccessDenial } from './ordinary-access.ts';

/**
 * The access decision: the policies, the route's `sudo` and `actsAs`, and the listener's chroot. It is conditional on
 * the MFA and approvals that the request does not have yet.
 *
 * @param route the request's route, if it is known already
 */
export function decide(
  { acl, router, connection }: Pick<Principal, 'acl' | 'router' | 'connection'>,
  access: Access,
  route = access.only || access.eventType ? undefined : router.route(access.namespace, access.path),
): Decision {
  const decision = acl.decide(
    route?.path && needsSudo(route.path, access.operation) ? { ...access, sudo: true } : access,
    route,
  );
  if (!isGrant(decision)) return decision;
  if (!access.namespace.path.startsWith(connection.chrootNamespace ?? ''))
    return deny('namespace', "the namespace is outside of the listener's chroot_namespace");
  const denial = route?.path?.actsAs && !decision.root && ordinaryAccessDenial(acl, access, route, router);
  if (denial) return deny('missing-capability', denial);
  if (decision.effect === 'permit') return decision;
  const { mfaMethods, controlGroup } = decision;
  return withConditions(decision, {
    mfaMethods: missingMfa(mfaMethods, access.verifiedMfa),
    controlGroup: controlGroup && isApproved(controlGroup, access.authorizations ?? []) ? undefined : controlGroup,
  });
}
