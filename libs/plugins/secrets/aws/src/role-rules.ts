import { badRequest } from '@coffer/sdk';
import type { CredentialType, Role } from './role.ts';

/** The credentials with which a field has a meaning, and what Vault says of it elsewhere. */
interface Rule {
  readonly types: readonly CredentialType[];
  /** Elsewhere it is stored, and does nothing. */
  readonly isHarmless?: true;
}

const STS = ['assumed_role', 'federation_token', 'session_token'] as const;

const RULES = {
  role_arns: { types: ['assumed_role'] },
  policy_arns: { types: ['iam_user', 'assumed_role', 'federation_token'] },
  policy_document: { types: ['iam_user', 'assumed_role', 'federation_token'] },
  iam_groups: { types: ['iam_user', 'assumed_role', 'federation_token'] },
  iam_tags: { types: ['iam_user'], isHarmless: true },
  session_tags: { types: ['assumed_role'] },
  external_id: { types: ['assumed_role'] },
  default_sts_ttl: { types: STS, isHarmless: true },
  max_sts_ttl: { types: STS, isHarmless: true },
  user_path: { types: ['iam_user'] },
  permissions_boundary_arn: { types: ['iam_user'] },
  mfa_serial_number: { types: ['session_token'], isHarmless: true },
  share_per_entity: { types: ['iam_user'] },
} satisfies Readonly<Record<string, Rule>>;

/** https://docs.aws.amazon.com/IAM/latest/APIReference/API_CreateUser.html */
const USER_PATH = /^\/([\x21-\x7F]{0,510}\/)?$/;

const isGiven = (value: unknown): boolean =>
  typeof value === 'object' && value !== null ? Object.keys(value).length > 0 : Boolean(value);

/**
 * Judges a role as a whole.
 *
 * @param warn is told of fields that have no effect
 * @returns the warnings for a role that can issue nothing
 * @throws RequestError for what contradicts itself
 */
export function checkRole(role: Role, warn: (text: string) => void): readonly string[] {
  const { credentialType } = role;
  for (const [name, value] of Object.entries(fieldsOf(role))) {
    const rule: Rule = RULES[name as keyof typeof RULES];
    if (!isGiven(value) || rule.types.includes(credentialType)) continue;
    const where = `it is for credential_type ${rule.types.join(', ')}`;
    if (!rule.isHarmless) throw badRequest(`cannot supply ${name} when credential_type is ${credentialType}: ${where}`);
    warn(`${name} has no effect with credential_type ${credentialType}: ${where}`);
  }
  if (role.defaultStsTtl > role.maxStsTtl && role.maxStsTtl > 0)
    throw badRequest('"default_sts_ttl" value must be less than or equal to "max_sts_ttl" value');
  if (role.userPath !== '' && !USER_PATH.test(role.userPath))
    throw badRequest(`The specified value for user_path is invalid. It must match '${USER_PATH.source}' regexp`);
  return credentialType === 'federation_token' && !hasPolicy(role) ? [POLICY_REQUIRED] : [];
}

export const POLICY_REQUIRED =
  'must specify at least one of policy_arns, policy_document or iam_groups with federation_token';

export const hasPolicy = ({ policyDocument, policyArns, iamGroups }: Role): boolean =>
  policyDocument !== '' || policyArns.length > 0 || iamGroups.length > 0;

/** By the names that clients know. */
export function fieldsOf(role: Role) {
  return {
    role_arns: role.roleArns,
    policy_arns: role.policyArns,
    policy_document: role.policyDocument,
    iam_groups: role.iamGroups,
    iam_tags: role.iamTags,
    session_tags: role.sessionTags,
    external_id: role.externalId,
    default_sts_ttl: role.defaultStsTtl,
    max_sts_ttl: role.maxStsTtl,
    user_path: role.userPath,
    permissions_boundary_arn: role.permissionsBoundaryArn,
    mfa_serial_number: role.mfaSerialNumber,
    share_per_entity: role.isSharedPerEntity ?? false,
  } satisfies Record<keyof typeof RULES, unknown>;
}
