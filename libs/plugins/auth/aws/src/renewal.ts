import { badRequest, requireSameBounds } from '@coffer/sdk';
import type { LoginRenewal, LoginToRenew, ReadableView, RequestContext } from '@coffer/sdk';
import { accessList } from './access-list.ts';
import type { AwsMount } from './aws-mount.ts';
import { isBound } from './bound-principals.ts';
import { expiresMs, parametersOf } from './ec2-login.ts';
import type { Ec2Login } from './ec2-login.ts';
import type { IamLogin } from './iam-login.ts';
import { runningInstance } from './instance.ts';
import { principalOf } from './principal.ts';
import { instanceRulesOf, roles } from './role.ts';
import type { Role } from './role.ts';

/** Renews as long as the role lets in who has logged in, and the instance runs. @throws RequestError to refuse */
export async function renew(
  aws: AwsMount,
  auth: Pick<LoginToRenew, 'internal' | 'isWaiting'>,
  context: RequestContext,
): Promise<LoginRenewal> {
  const login = auth.internal as unknown as IamLogin | Ec2Login;
  const role = await roles.get(context.view, login.role);
  if (role) requireSameBounds(auth, instanceRulesOf(role));
  return login.type === 'iam' ? renewSigned(aws, login, context) : renewInstance(aws, login, context);
}

async function renewSigned(
  aws: AwsMount,
  { role: name, arn, uniqueId }: IamLogin,
  { view, request }: RequestContext,
): Promise<LoginRenewal> {
  const role = await roleFor(view, name, 'iam');
  const principal = principalOf(arn);
  if (role.inferredRegion !== '') {
    const { accountId, sessionName: instanceId } = principal;
    await runningInstance(aws, view, { instanceId, accountId, region: role.inferredRegion }, request);
  }
  if (!(await isBound(aws, view, role, { principal, uniqueId }, request)))
    throw badRequest(`role "${name}" no longer bound to ARN "${arn}"`);
  return { parameters: role.parameters };
}

async function renewInstance(
  aws: AwsMount,
  { role: name, instanceId, accountId, region, tagTtlSeconds }: Ec2Login,
  { view, request, nowMs }: RequestContext,
): Promise<LoginRenewal> {
  await runningInstance(aws, view, { instanceId, accountId, region }, request);
  const known = await accessList.get(view, instanceId);
  if (!known) throw badRequest(`failed to verify the access list identity entry for instance ID: "${instanceId}"`);
  const role = await roleFor(view, name, 'ec2');
  const untilMs = expiresMs(aws.mount.system.maxLeaseTtlSeconds(), role, tagTtlSeconds, nowMs);
  accessList.put(view, instanceId, { ...known, updatedMs: nowMs, expiresMs: untilMs });
  return { parameters: parametersOf(role, tagTtlSeconds) };
}

/** @throws RequestError where the role is gone, or was made anew for the other kind of logins */
async function roleFor(view: ReadableView, name: string, type: Role['authType']): Promise<Role> {
  const role = await roles.get(view, name);
  if (!role) throw badRequest('role entry not found');
  if (role.authType !== type) throw badRequest(`auth method ${type} not allowed for role ${name}`);
  return role;
}
