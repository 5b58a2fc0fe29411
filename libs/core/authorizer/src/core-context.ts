import { RequestError, badRequest } from '@coffer/sdk';
import type { NamespaceRef, RequestContext } from '@coffer/sdk';
import type { Acl, Authorized, CoreRequestContext, Decision, TokenEntry } from '@coffer/core-api';
import { isUnconditional } from './conditions.ts';

/** The core's view of a context. */
export function coreContext(context: RequestContext): CoreRequestContext {
  return context as CoreRequestContext;
}

/**
 * Authorizes the request again, with its parameters and approvals. For a handler that has waited.
 *
 * @throws RequestError as `Authorizer.authorize`
 */
export function reauthorize(context: RequestContext): Promise<Authorized> {
  return coreContext(context).reauthorize?.() ?? Promise.reject(new RequestError('permission-denied'));
}

/** Whether the caller has a root token. */
export const hasRootToken = (context: RequestContext): boolean => coreContext(context).acl?.describe().root ?? false;

/** @param deed what others may not do: `choose ids`. @throws RequestError `bad-request` */
export function needRootToken(context: RequestContext, deed: string): void {
  if (!hasRootToken(context)) throw badRequest(`only root tokens may ${deed}`);
}

/** Whether the caller is root or has `sudo` on the path that it asked for. */
export function hasSudo(context: RequestContext): boolean {
  return sudoDecision(context) !== undefined;
}

/** The decision that gives the caller `sudo` on the path that it asked for, if there is one. */
export function sudoDecision(context: RequestContext): Decision | undefined {
  const { acl, request, operation, policyNamespace } = coreContext(context);
  const decision = acl?.decide(request.namespace, request.path, operation, request.data, request.wrapTtlSeconds, true);
  if (!decision || !(decision.root || decision.sudo)) return undefined;
  // The request has passed the approvals and MFA only of the namespace that authorized it.
  return decision.policyNamespace?.id === policyNamespace?.id || isUnconditional(decision) ? decision : undefined;
}

/**
 * The ACL whose denials narrow an authorized request, such as a scan. A child cannot narrow an ancestor's grant.
 *
 * @param policyNamespace of the request's decision
 */
export const narrowingAcl = (acl: Acl, token: TokenEntry, policyNamespace: NamespaceRef | undefined): Acl =>
  acl.downTo?.(policyNamespace ?? token.namespace) ?? acl;
