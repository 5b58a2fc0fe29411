import { RequestError, badRequest } from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import type { Authorized, CoreRequestContext, Decision } from '@coffer/core-api';
import { decide } from './decide.ts';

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
export function hasRootToken(context: RequestContext): boolean {
  const { decision } = coreContext(context);
  return decision?.effect === 'permit' && decision.root;
}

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
  const { principal, decision, request, operation } = coreContext(context);
  if (decision?.effect === 'permit' && decision.sudo) return decision;
  // Of a descendant namespace, whose conditions the request has not passed.
  const other = principal && decide(principal, { ...request, operation, sudo: true });
  return other?.effect === 'permit' ? other : undefined;
}

/** Whether a rule names the last segment of the request's path, and does not just cover it by a wildcard. */
export function isGrantedByName(context: RequestContext): boolean {
  const { decision } = coreContext(context);
  return decision?.effect === 'permit' && !/(\*|\+\/?)$/.test(decision.rulePath ?? '');
}
