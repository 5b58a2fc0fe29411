import { badRequest, requireSameBounds } from '@coffer/sdk';
import type { LoginRenewal, LoginToRenew, RequestContext } from '@coffer/sdk';
import { authorize } from './authorize.ts';
import type { Caller } from './authorize.ts';
import { configOf } from './config.ts';
import type { GcpMount } from './gcp-mount.ts';
import { roles, tokenBoundsOf } from './role.ts';

interface Login extends Caller {
  readonly role: string;
  /** An instance has logged in to an iam role, as its service account. */
  readonly isInferred?: true;
}

/** Renews while the role accepts the caller, and its account and instance exist. @throws RequestError to reject */
export async function renew(
  gcp: GcpMount,
  login: LoginToRenew,
  { view, request }: RequestContext,
): Promise<LoginRenewal> {
  const { role: name, isInferred, ...caller } = login.internal as unknown as Login;
  const role = await roles.get(view, name);
  if (!role) throw badRequest(`role "${name}" no longer exists`);
  if ((role.type === 'gce') !== (caller.instance !== undefined))
    throw badRequest(`role "${name}" has type ${role.type}, which does not match the login of this token`);
  requireSameBounds(login, tokenBoundsOf(role));
  if (isInferred && !role.allowsInstances)
    throw badRequest(`role "${name}" no longer accepts instance identity tokens: allow_gce_inference is false`);
  const config = await configOf(view);
  await gcp.lookups.run(request, 'failed to verify the renewal with Google Cloud', async (signal) =>
    authorize(await gcp.api(config, signal), role, caller),
  );
  return { parameters: role.parameters, policies: role.parameters.policies };
}
