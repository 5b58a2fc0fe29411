import {
  applyTokenFields,
  badRequest,
  deprecatedFields,
  describeOlder,
  describeTokenParameters,
  field,
  olderTokenFields,
  tokenFields,
  withNewerNames,
} from '@coffer/sdk';
import type { FieldValues } from '@coffer/sdk';
import { AUTH_TYPES } from './role.ts';
import type { AuthType, InstanceBounds, Role } from './role.ts';

const { policies, ttl, max_ttl, period } = olderTokenFields;
const OLDER_NAMES = { policies: 'token_policies', ttl: 'token_ttl', max_ttl: 'token_max_ttl', period: 'token_period' };
const INSTANCE = 'ec2_instance';
/** AWS takes no longer ones (https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/Using_Tags.html). */
const TAG_KEY_LENGTH_MAX = 127;

export const roleFields = {
  role: field.lowerCaseString('Name of the role.', { default: '', word: true }),
  auth_type: field.string("Authentication type: 'iam' or 'ec2'. Cannot be changed later.", {
    allowedValues: AUTH_TYPES,
  }),
  bound_iam_principal_arn: field.commaStrings(
    'ARNs of the IAM users and roles that may log in. A trailing * is a wildcard.',
  ),
  resolve_aws_unique_ids: field.bool(
    'Whether ARNs are resolved to unique IDs, so that a recreated principal does not match. Cannot be turned off later.',
  ),
  inferred_entity_type: field.string(
    "Set to 'ec2_instance' to treat the session name of an assumed role as an EC2 instance ID.",
  ),
  inferred_aws_region: field.string('Region in which inferred instances are looked up.'),
  bound_ec2_instance_id: field.commaStrings('IDs of the EC2 instances that may log in.'),
  bound_ami_id: field.commaStrings('AMI IDs that an instance may use.'),
  bound_account_id: field.commaStrings('AWS account IDs that an instance may belong to.'),
  bound_region: field.commaStrings('Regions that an instance may run in.'),
  bound_vpc_id: field.commaStrings('VPC IDs that an instance may run in.'),
  bound_subnet_id: field.commaStrings('Subnet IDs that an instance may run in.'),
  bound_iam_instance_profile_arn: field.commaStrings(
    'Instance profile ARNs that an instance may have. A trailing * is a wildcard.',
  ),
  bound_iam_role_arn: field.commaStrings('IAM role ARNs that an instance may have. A trailing * is a wildcard.'),
  role_tag: field.string('Key of the EC2 tag that holds the role tag. Create its value with role/<role>/tag.'),
  allow_instance_migration: field.bool(
    'Whether an instance may log in with a new nonce after it was stopped and started.',
  ),
  disallow_reauthentication: field.bool('Whether each instance may log in only once.'),
  policies,
  ttl,
  max_ttl,
  period,
  ...tokenFields,
};

type RoleFields = FieldValues<typeof roleFields>;

/** A role as it was sent. What was not sent stays. Ids of principals are still those of before. @throws RequestError */
export function roleOf(sent: RoleFields, before: Role | undefined, newId: () => string): Role {
  const authType = authTypeOf(sent.auth_type, before);
  const principalArns = sent.bound_iam_principal_arn ?? before?.principalArns ?? [];
  const role: Role = {
    id: before?.id ?? newId(),
    authType,
    instance: boundsOf(sent, before?.instance),
    principalArns,
    principalIds: sent.bound_iam_principal_arn ? [] : (before?.principalIds ?? []),
    resolvesIds: sent.resolve_aws_unique_ids ?? before?.resolvesIds ?? true,
    inferredRegion: inferredRegionOf(sent, authType, before),
    roleTag: sent.role_tag ?? before?.roleTag ?? '',
    ...(before?.importedTagKey ? { importedTagKey: before.importedTagKey } : {}),
    allowsMigration: sent.allow_instance_migration ?? before?.allowsMigration ?? false,
    isOnce: sent.disallow_reauthentication ?? before?.isOnce ?? false,
    parameters: applyTokenFields(withNewerNames(sent), before?.parameters),
    older: deprecatedFields(sent, OLDER_NAMES, before?.older),
  };
  if (before?.resolvesIds && !role.resolvesIds)
    throw badRequest('changing resolve_aws_unique_ids from true to false is not allowed');
  checkBounds(role);
  checkInstanceRules(sent, role);
  return role;
}

/** @throws RequestError */
function authTypeOf(sent: string | undefined, before: Role | undefined): AuthType {
  const authType = AUTH_TYPES.find((type) => type === (sent ?? before?.authType ?? 'iam'));
  if (!authType) throw badRequest(`unrecognized auth_type: ${String(sent)}`);
  if (before && before.authType !== authType) throw badRequest('changing auth_type on a role is not allowed');
  return authType;
}

/** @throws RequestError */
function inferredRegionOf(sent: RoleFields, authType: AuthType, before: Role | undefined): string {
  const region = sent.inferred_aws_region ?? before?.inferredRegion ?? '';
  const type = sent.inferred_entity_type ?? (before?.inferredRegion ? INSTANCE : '');
  if (type === '' && region !== '') throw badRequest('specified inferred_aws_region but not inferred_entity_type');
  if (type === '') return '';
  if (authType !== 'iam') throw badRequest("specified inferred_entity_type but didn't allow iam auth_type");
  if (type !== INSTANCE) throw badRequest(`specified invalid inferred_entity_type: ${type}`);
  if (region === '') throw badRequest('specified inferred_entity_type but not inferred_aws_region');
  return region;
}

const boundsOf = (sent: RoleFields, before: InstanceBounds | undefined): InstanceBounds => ({
  instanceIds: sent.bound_ec2_instance_id ?? before?.instanceIds ?? null,
  amiIds: sent.bound_ami_id ?? before?.amiIds ?? [],
  accountIds: sent.bound_account_id ?? before?.accountIds ?? [],
  regions: sent.bound_region ?? before?.regions ?? [],
  vpcIds: sent.bound_vpc_id ?? before?.vpcIds ?? [],
  subnetIds: sent.bound_subnet_id ?? before?.subnetIds ?? [],
  profileArns: sent.bound_iam_instance_profile_arn ?? before?.profileArns ?? [],
  roleArns: sent.bound_iam_role_arn ?? before?.roleArns ?? [],
});

const describeBounds = (bounds: InstanceBounds) => ({
  bound_account_id: bounds.accountIds,
  bound_region: bounds.regions,
  bound_ami_id: bounds.amiIds,
  bound_iam_instance_profile_arn: bounds.profileArns,
  bound_ec2_instance_id: bounds.instanceIds,
  bound_iam_role_arn: bounds.roleArns,
  bound_vpc_id: bounds.vpcIds,
  bound_subnet_id: bounds.subnetIds,
});

/** A role lets nobody in without a rule, and none has rules that nothing looks at. @throws RequestError */
function checkBounds({ authType, inferredRegion, instance, principalArns }: Role): void {
  const written = Object.entries(describeBounds(instance)).filter(([, items]) => items?.length);
  for (const [name] of written) {
    if (name === 'bound_region' && authType !== 'ec2')
      throw badRequest('specified bound_region but not specifying ec2 auth_type');
    if (authType !== 'ec2' && inferredRegion === '')
      throw badRequest(`specified ${name} but not specifying ec2 auth_type or inferring ${INSTANCE}`);
  }
  if (principalArns.length > 0 && authType !== 'iam')
    throw badRequest('specified bound_iam_principal_arn but not specifying iam auth_type');
  if (written.length === 0 && principalArns.length === 0)
    throw badRequest('at least one bound parameter should be specified on the role');
}

/** @throws RequestError */
function checkInstanceRules(sent: RoleFields, role: Role): void {
  if (role.authType !== 'ec2') {
    if (sent.disallow_reauthentication !== undefined)
      throw badRequest('specified disallow_reauthentication when not using ec2 auth type');
    if (sent.allow_instance_migration !== undefined)
      throw badRequest('specified allow_instance_migration when not using ec2 auth type');
    if (sent.role_tag !== undefined) throw badRequest('tried to enable role_tag when not using ec2 auth method');
  }
  if (role.allowsMigration && role.isOnce)
    throw badRequest('cannot specify both disallow_reauthentication=true and allow_instance_migration=true');
  if (role.roleTag.length > TAG_KEY_LENGTH_MAX)
    throw badRequest(`length of role tag exceeds the EC2 key limit of ${String(TAG_KEY_LENGTH_MAX)} characters`);
}

/** As reading a role shows it. */
export const describeRole = (role: Role) => ({
  auth_type: role.authType,
  ...describeBounds(role.instance),
  bound_iam_principal_arn: role.principalArns,
  bound_iam_principal_id: role.principalIds,
  inferred_entity_type: role.inferredRegion === '' ? '' : INSTANCE,
  inferred_aws_region: role.inferredRegion,
  resolve_aws_unique_ids: role.resolvesIds,
  role_id: role.id,
  role_tag: role.roleTag,
  allow_instance_migration: role.allowsMigration,
  disallow_reauthentication: role.isOnce,
  ...describeTokenParameters(role.parameters),
  ...describeOlder(role.parameters, OLDER_NAMES, role.older),
});
