import { RequestError, badRequest } from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import type { Authorized, CoreRequestContext } from '@coffer/core-api';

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
  const { acl } = coreContext(context);
  const { request, operation } = context;
  if (!acl) return false;
  const { root, sudo } = acl.decide(request.namespace, request.path, operation, request.data, request.wrapTtlSeconds);
  return root || sudo;
}
