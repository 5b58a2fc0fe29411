import { RequestError, badRequest, requireSameBounds } from '@coffer/sdk';
import type { LoginRenewal, LoginToRenew, RequestContext } from '@coffer/sdk';
import { checkPlace, checkPrincipal, resourceBoundsOf, trustOf } from './admission.ts';
import type { Caller } from './admission.ts';
import type { AzureMount } from './azure-mount.ts';
import { DEFAULT_CONFIG, configs } from './config.ts';
import { boundsOf, roles } from './role.ts';

/**
 * Renews while the configuration and the role would accept the login. Azure is asked only after the role's bounds on
 * resources have changed.
 *
 * @throws RequestError
 */
export async function renew(azure: AzureMount, login: LoginToRenew, context: RequestContext): Promise<LoginRenewal> {
  const { view, request } = context;
  const name = String(login.internal?.role);
  const role = await roles.get(view, name);
  if (!role) throw badRequest(`role "${name}" no longer exists`);
  const stored = await configs.get(view);
  requireSameBounds(login, boundsOf(role, stored));
  const renewal = { parameters: role.parameters };
  // The caller is optional in stored tokens, and imported ones have none.
  const caller = login.internal?.caller as Caller | undefined;
  if (!caller) return { ...renewal, areBindingsUnchecked: true };
  const { tenant, audience } = trustOf(azure.complete(stored ?? DEFAULT_CONFIG));
  if (tenant !== caller.tenant || audience !== caller.audience)
    throw badRequest('tenant_id, environment or resource has changed since the login: log in again');
  const resourceBounds = resourceBoundsOf(role.bounds);
  try {
    checkPrincipal(role.bounds, caller.principal);
    if (resourceBounds === caller.resourceBounds) return renewal;
    await checkPlace(azure, stored, role.bounds, caller, request);
  } catch (error) {
    // A rejected login has status 500, after which a client would try the renewal again.
    if (!(error instanceof RequestError) || error.code !== 'mistake') throw error;
    throw badRequest(`role "${name}" no longer accepts the login: ${error.message}`);
  }
  return { ...renewal, internal: { ...login.internal, caller: { ...caller, resourceBounds } } };
}
