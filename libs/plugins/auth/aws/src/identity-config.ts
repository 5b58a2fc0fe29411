import { singleton } from '@coffer/sdk';

/** What names the alias of a login, and what it says of itself. */
export interface IdentityConfig {
  readonly iamAlias: 'role_id' | 'unique_id' | 'canonical_arn' | 'full_arn';
  readonly ec2Alias: 'role_id' | 'instance_id' | 'image_id';
  /** Names; null for the default ones. */
  readonly iamMetadata: readonly string[] | null;
  readonly ec2Metadata: readonly string[] | null;
}

export const identityConfig = singleton<IdentityConfig>('config/identity');

export const DEFAULT_IDENTITY: IdentityConfig = {
  iamAlias: 'role_id',
  ec2Alias: 'role_id',
  iamMetadata: null,
  ec2Metadata: null,
};

/** These do not change from login to login: each change of an alias is a write. */
export const DEFAULT_METADATA = ['account_id', 'auth_type'] as const;
export const IAM_METADATA = [
  ...DEFAULT_METADATA,
  'canonical_arn',
  'client_arn',
  'client_user_id',
  'inferred_aws_region',
  'inferred_entity_id',
  'inferred_entity_type',
] as const;
export const EC2_METADATA = [...DEFAULT_METADATA, 'ami_id', 'instance_id', 'region'] as const;

/** Of all that is known of a login, what the configuration wants, without what is empty. */
export function chosenMetadata<N extends string>(
  known: Readonly<Record<N, string>>,
  chosen: readonly string[] | null,
): Readonly<Record<string, string>> {
  const names: readonly string[] = chosen ?? DEFAULT_METADATA;
  return Object.fromEntries(
    Object.entries<string>(known).filter(([name, value]) => names.includes(name) && value !== ''),
  );
}
