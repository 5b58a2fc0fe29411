import { RequestError, badRequest, boundsDigest, foldName, isAllowedFrom } from '@coffer/sdk';
import type { RequestContext, ResponseWith } from '@coffer/sdk';
import type { AwsMount } from './aws-mount.ts';
import { isBound } from './bound-principals.ts';
import { NO_CLIENT_CONFIG, clientConfig } from './client-config.ts';
import { DEFAULT_IDENTITY, chosenMetadata, identityConfig } from './identity-config.ts';
import { checkInstance, runningInstance } from './instance.ts';
import { canonicalArn, principalOf } from './principal.ts';
import { instanceRulesOf, roles } from './role.ts';
import { readSignedRequest } from './signed-request.ts';
import type { SignedFields } from './signed-request.ts';

/** What renewals judge a login by. */
export interface IamLogin {
  readonly type: 'iam';
  readonly role: string;
  /** Of who has signed. */
  readonly arn: string;
  readonly uniqueId: string;
  /** See `Ec2Login`. */
  readonly checksInstance?: true;
}

/** Logs in who has signed a request to STS, by what STS says of it. @throws RequestError */
export async function loginBySignature(
  aws: AwsMount,
  roleName: string | undefined,
  fields: SignedFields,
  { view, request }: RequestContext,
): Promise<ResponseWith> {
  const config = (await clientConfig.get(view)) ?? NO_CLIENT_CONFIG;
  const { arn, userId, accountId } = await aws.callerOf(request, readSignedRequest(fields, config), config);
  const principal = principalOf(arn);
  // Of an assumed role the session follows.
  const [uniqueId = ''] = userId.split(':');
  const name = roleName || foldName(principal.name);
  const role = await roles.get(view, name);
  if (!role) throw badRequest(`entry for role ${name} not found`);
  const { parameters } = role;
  if (!isAllowedFrom(request.connection.remoteAddress, parameters.boundCidrs))
    throw new RequestError('permission-denied');
  if (role.authType !== 'iam') throw badRequest(`auth method iam not allowed for role ${name}`);
  const refusal = (): RequestError => badRequest(`IAM Principal "${arn}" does not belong to the role "${name}"`);
  if (!(await isBound(aws, view, role, { principal, uniqueId }, request))) throw refusal();
  const { sessionName } = principal;
  if (role.inferredRegion !== '') {
    const place = { instanceId: sessionName, accountId, region: role.inferredRegion };
    const instance = await runningInstance(aws, view, place, request);
    await checkInstance(aws, view, name, role.instance, [instance, place], request);
  }
  const { iamAlias, iamMetadata } = (await identityConfig.get(view)) ?? DEFAULT_IDENTITY;
  const isInferred = role.inferredRegion !== '';
  const metadata = chosenMetadata(
    {
      account_id: accountId,
      auth_type: 'iam',
      canonical_arn: canonicalArn(principal),
      client_arn: arn,
      client_user_id: uniqueId,
      inferred_aws_region: role.inferredRegion,
      inferred_entity_id: isInferred ? sessionName : '',
      inferred_entity_type: isInferred ? 'ec2_instance' : '',
    },
    iamMetadata,
  );
  const aliasNames = { role_id: role.id, unique_id: uniqueId, canonical_arn: canonicalArn(principal), full_arn: arn };
  const internal: IamLogin = { type: 'iam', role: name, arn, uniqueId, checksInstance: true };
  return {
    login: {
      displayName: sessionName === '' ? principal.name : `${principal.name}/${sessionName}`,
      role: name,
      policies: parameters.policies,
      metadata: { role_id: role.id, ...metadata },
      alias: { name: aliasNames[iamAlias], metadata },
      parameters,
      renewable: true,
      internal: { ...internal, bounds: boundsDigest(instanceRulesOf(role)) },
      refusal,
    },
  };
}
