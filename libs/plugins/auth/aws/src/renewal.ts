import { badRequest, policyNames, requireSameBounds } from '@coffer/sdk';
import type { LoginRenewal, LoginToRenew, ReadableView, RequestContext } from '@coffer/sdk';
import { accessList } from './access-list.ts';
import type { AwsMount } from './aws-mount.ts';
import { isBound } from './bound-principals.ts';
import { expiresMs, parametersOf, tagOf } from './ec2-login.ts';
import type { Ec2Login } from './ec2-login.ts';
import type { IamLogin } from './iam-login.ts';
import { checkInstance, runningInstance } from './instance.ts';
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
  const renewal = await (login.type === 'iam' ? renewSigned(aws, login, context) : renewInstance(aws, login, context));
  return login.checksInstance ? renewal : { ...renewal, areBindingsUnchecked: true };
}

async function renewSigned(
  aws: AwsMount,
  { role: name, arn, uniqueId, checksInstance }: IamLogin,
  { view, request }: RequestContext,
): Promise<LoginRenewal> {
  const role = await roleFor(view, name, 'iam');
  const principal = principalOf(arn);
  if (role.inferredRegion !== '') {
    const { accountId, sessionName: instanceId } = principal;
    const place = { instanceId, accountId, region: role.inferredRegion };
    const instance = await runningInstance(aws, view, place, request);
    if (checksInstance) await checkInstance(aws, view, name, role.instance, [instance, place], request);
  }
  if (!(await isBound(aws, view, role, { principal, uniqueId }, request)))
    throw badRequest(`role "${name}" no longer bound to ARN "${arn}"`);
  return { parameters: role.parameters };
}

async function renewInstance(
  aws: AwsMount,
  { role: name, instanceId, accountId, region, tagTtlSeconds, checksInstance }: Ec2Login,
  { view, request, nowMs }: RequestContext,
): Promise<LoginRenewal> {
  const place = { instanceId, accountId, region };
  const instance = await runningInstance(aws, view, place, request);
  const known = await accessList.get(view, instanceId);
  if (!known) throw badRequest(`failed to verify the access list identity entry for instance ID: "${instanceId}"`);
  const role = await roleFor(view, name, 'ec2');
  if (checksInstance) await checkInstance(aws, view, name, role.instance, [instance, place], request);
  const tag = checksInstance && (await tagOf(aws, view, [name, role], instance));
  const untilMs = expiresMs(aws.mount.system.maxLeaseTtlSeconds(), role, tagTtlSeconds, nowMs);
  accessList.put(view, instanceId, { ...known, updatedMs: nowMs, expiresMs: untilMs });
  const parameters = parametersOf(role, tagTtlSeconds);
  const tagPolicies = tag?.policies;
  if (!tagPolicies) return { parameters };
  return { parameters, policies: policyNames(parameters.policies).filter((policy) => tagPolicies.includes(policy)) };
}

/** @throws RequestError where the role is gone, or was made anew for the other kind of logins */
async function roleFor(view: ReadableView, name: string, type: Role['authType']): Promise<Role> {
  const role = await roles.get(view, name);
  if (!role) throw badRequest('role entry not found');
  if (role.authType !== type) throw badRequest(`auth method ${type} not allowed for role ${name}`);
  return role;
}
