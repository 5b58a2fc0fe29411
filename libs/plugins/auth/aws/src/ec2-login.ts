import type { Instance } from '@aws-sdk/client-ec2';
import { formatDuration } from '@coffer/kernel';
import { RequestError, badRequest, boundsDigest, foldName, isAllowedFrom, policyNames } from '@coffer/sdk';
import type { ReadableView, RequestContext, ResponseWith } from '@coffer/sdk';
import { accessList, checkAgain } from './access-list.ts';
import type { AwsMount } from './aws-mount.ts';
import { denylist, denylistName } from './denylist.path.ts';
import { DEFAULT_IDENTITY, chosenMetadata, identityConfig } from './identity-config.ts';
import { readIdentityDocument } from './identity-document.ts';
import type { IdentityDocument, ShownDocument } from './identity-document.ts';
import { checkInstance, runningInstance } from './instance.ts';
import type { InstancePlace } from './instance.ts';
import { readRoleTag } from './role-tag.ts';
import type { RoleTag } from './role-tag.ts';
import { instanceRulesOf, roles } from './role.ts';
import type { Role } from './role.ts';

/** What renewals judge a login by. */
export interface Ec2Login extends InstancePlace {
  readonly type: 'ec2';
  readonly role: string;
  /** Of the tag; 0 for no limit. */
  readonly tagTtlSeconds: number;
  /** Whether renewals check the instance against the role. Optional in stored and imported tokens. */
  readonly checksInstance?: true;
}

const NONCE_LENGTH_MAX = 128;

/** Logs in an instance that shows its identity document. @throws RequestError */
export async function loginByDocument(
  aws: AwsMount,
  roleName: string | undefined,
  shown: ShownDocument,
  sentNonce: string | undefined,
  { view, request, nowMs }: RequestContext,
): Promise<ResponseWith> {
  const document = await readIdentityDocument(view, shown);
  const { instanceId, accountId, region, amiId } = document;
  const name = roleName || foldName(amiId);
  const role = await roles.get(view, name);
  if (!role) throw badRequest(`entry for role "${name}" not found`);
  if (!isAllowedFrom(request.connection.remoteAddress, role.parameters.boundCidrs))
    throw new RequestError('permission-denied');
  if (role.authType !== 'ec2') throw badRequest(`auth method ec2 not allowed for role ${name}`);
  const place = { instanceId, accountId, region };
  const instance = await runningInstance(aws, view, place, request);
  await checkInstance(aws, view, name, role.instance, [instance, place], request);
  const tag = await tagOf(aws, view, [name, role], instance);
  const own = policyNames(role.parameters.policies);
  if (tag?.policies?.some((policy) => !own.includes(policy)))
    throw badRequest('policies on the role tag must be subset of policies on the role');
  const nonce = await enter(aws, view, [name, role, tag], document, sentNonce, nowMs);
  const parameters = parametersOf(role, tag?.maxTtlSeconds ?? 0);
  const { ec2Alias, ec2Metadata } = (await identityConfig.get(view)) ?? DEFAULT_IDENTITY;
  const metadata = chosenMetadata(
    { account_id: accountId, auth_type: 'ec2', ami_id: amiId, instance_id: instanceId, region },
    ec2Metadata,
  );
  const internal: Ec2Login = {
    type: 'ec2',
    role: name,
    ...place,
    tagTtlSeconds: tag?.maxTtlSeconds ?? 0,
    checksInstance: true,
  };
  return {
    login: {
      displayName: instanceId,
      subject: `${name}/${instanceId}`,
      role: name,
      policies: tag?.policies ?? parameters.policies,
      metadata: {
        role: name,
        role_tag_max_ttl: formatDuration(tag?.maxTtlSeconds ?? 0),
        ...(nonce === undefined ? {} : { nonce }),
        ...metadata,
      },
      alias: { name: { role_id: role.id, instance_id: instanceId, image_id: amiId }[ec2Alias], metadata },
      parameters,
      renewable: true,
      internal: { ...internal, bounds: boundsDigest(instanceRulesOf(role)) },
      refusal: () =>
        badRequest(`Error validating instance: instance ID "${instanceId}" does not belong to role "${name}"`),
    },
  };
}

/** Tokens live no longer than the tag of the instance says. */
export const parametersOf = ({ parameters }: Role, tagTtlSeconds: number): Role['parameters'] => {
  const limits = [parameters.maxTtlSeconds, tagTtlSeconds].filter((seconds) => seconds > 0);
  return limits.length === 0 ? parameters : { ...parameters, maxTtlSeconds: Math.min(...limits) };
};

/** The tag that the role wants to see on the instance. @throws RequestError */
export async function tagOf(
  { mount }: AwsMount,
  view: ReadableView,
  [name, role]: readonly [string, Role],
  { Tags: tags = [], InstanceId: instanceId }: Instance,
): Promise<RoleTag | undefined> {
  if (role.roleTag === '') return undefined;
  const value = tags.find(({ Key }) => Key === role.roleTag)?.Value;
  if (!value) throw badRequest(`missing tag with key "${role.roleTag}" on the instance`);
  const tag = await readRoleTag(mount, view, value);
  if (tag.role !== name) throw badRequest('role on the tag is not matching the role supplied');
  if (tag.instanceId !== '' && tag.instanceId !== instanceId)
    throw badRequest('role tag is being used by an unauthorized instance');
  if (await denylist.has(view, denylistName(value))) throw badRequest('role tag is deny listed');
  return tag;
}

/**
 * Notes the login of an instance, if it may log in (again).
 *
 * @returns the nonce that the instance must know from now on, where it sent none
 * @throws RequestError
 */
async function enter(
  { mount }: AwsMount,
  view: RequestContext['view'],
  [name, role, tag]: readonly [string, Role, RoleTag | undefined],
  document: IdentityDocument,
  sentNonce: string | undefined,
  nowMs: number,
): Promise<string | undefined> {
  const { instanceId, pendingTime } = document;
  const known = await accessList.get(view, instanceId);
  if (known) checkAgain(known, document, sentNonce, role);
  const isOnce = role.isOnce || tag?.isOnce === true || sentNonce === '';
  const nonce = isOnce ? '' : (sentNonce ?? mount.random.uuid());
  if (nonce.length > NONCE_LENGTH_MAX)
    throw badRequest(`client nonce exceeding the limit of ${String(NONCE_LENGTH_MAX)} characters`);
  accessList.put(view, instanceId, {
    role: name,
    nonce,
    isOnce,
    pendingTime,
    createdMs: known?.createdMs ?? nowMs,
    updatedMs: nowMs,
    expiresMs: expiresMs(mount.system.maxLeaseTtlSeconds(), role, tag?.maxTtlSeconds ?? 0, nowMs),
  });
  return isOnce || sentNonce !== undefined ? undefined : nonce;
}

/** The instance is known for as long as any of its tokens may live. */
export const expiresMs = (mountSeconds: number, { parameters }: Role, tagSeconds: number, nowMs: number): number =>
  nowMs + Math.max(mountSeconds, parameters.maxTtlSeconds, tagSeconds) * 1000;
