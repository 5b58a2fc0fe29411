/*
 * Finds the settings of an object that its Terraform resources lack. A setting counts as lost unless a table here says
 * why it is not, so a new field of the API is reported until somebody has looked at it.
 */
import { isDeepStrictEqual } from 'node:util';
import { assert } from '@coffer/kernel';
import { isData } from '../verify/objects.ts';
import type { Data } from '../verify/objects.ts';
import type { ExportedObject } from './read-configuration.ts';
import { itemsOf } from './sources.ts';
import { TERRAFORM_ATTRIBUTES } from './terraform-attributes.ts';
import type { Resource } from './terraform-resources.ts';

/** Objects and lists whose members are attributes, of the same resource or of another. */
const GROUPS: readonly string[] = ['alias', 'aliases', 'config', 'connection_details', 'options'];

/** The attributes that have another name than their setting. */
const RENAMED: ReadonlyMap<string, string> = new Map([
  ['allowed_user_key_lengths', 'allowed_user_key_config'],
  ['default_lease_ttl', 'default_lease_ttl_seconds'],
  ['granularity_level', 'granularity'],
  ['max_lease_ttl', 'max_lease_ttl_seconds'],
  ['root_credentials_rotate_statements', 'root_rotation_statements'],
  ['vhost_topics', 'vhost_topic'],
  ['vhosts', 'vhost'],
  ...[
    ...['bound_account_id', 'bound_ami_id', 'bound_ec2_instance_id', 'bound_iam_instance_profile_arn'],
    ...['bound_iam_principal_arn', 'bound_iam_role_arn', 'bound_region', 'bound_subnet_id', 'bound_vpc_id'],
  ].map((name) => [name, `${name}s`] as const),
]);

/** By kind: what follows from the resource's type, its ID or its other attributes, or is state. */
const IMPLIED: Readonly<Record<string, readonly string[]>> = {
  'auth/aws/role/': ['bound_iam_principal_id'],
  'auth/github/map/teams/': ['key', 'value'],
  'auth/github/map/users/': ['key', 'value'],
  'auth/token/roles/': ['name'],
  'consul/roles/': ['lease'],
  'identity/mfa/method/': ['type'],
  'pki/issuer/': ['certificate', 'key_id'],
  'sys/config/cors': ['enabled'],
  'sys/quotas/lease-count/': ['type'],
  'sys/quotas/rate-limit/': ['type'],
  'sys/sync/destinations/gh/': ['type'],
  'transit/keys/': [
    ...['supports_decryption', 'supports_derivation', 'supports_encryption', 'supports_signing'],
    'convergent_encryption_version',
  ],
};

/** What an object gets if its resource does not send the setting. These default to false, zero or nothing. */
const UNSET_BY_DEFAULT: readonly string[] = [
  ...['allow_commas_in_identity_templates', 'allow_credentials', 'allow_globs_in_identity_templates'],
  ...['allow_slashes_in_identity_templates', 'allow_token_displayname', 'allow_wildcards_in_identity_templates'],
  ...['allowed_internal_addresses', 'allowed_ip_sans_cidr', 'cas_required', 'custom_metadata', 'default_lease_ttl'],
  ...['delta_crl_distribution_points', 'enable_self_enrollment', 'external_entropy_access', 'force_no_cache'],
  ...['imported_key', 'locked', 'max_lease_ttl', 'metadata_cas_required', 'min_available_version', 'name'],
  ...['not_before', 'oauth2_metadata', 'oidc_disable_confirmation', 'plugin_version', 'revoked', 'rotation_policy'],
  ...['seal_wrap', 'share_per_entity', 'soft_deleted', 'token_max_ttl', 'token_period', 'token_strictly_bind_ip'],
  ...['token_policies_template_claims', 'token_reviewer_jwt_set', 'token_ttl'],
];
/** The same for those with another default. */
const DEFAULTS: Data = {
  allow_gce_inference: true,
  callback_mode: 'client',
  deny_unchecked_renewals: true,
  issuer_ref: 'default',
  kdf: 'hkdf_sha256',
  not_after_bound: 'ttl-limited',
  not_before_bound: 'permit',
  terminate_sessions: true,
};
/** The same where kinds differ. */
const DEFAULTS_BY_KIND: Readonly<Record<string, Data>> = {
  'consul/roles/': { token_type: 'client' },
  'sys/auth/': { token_type: 'default-service' },
};

/** Responses repeat these settings of tokens under their older names, which lack the prefix `token_`. */
const OLDER_TOKEN_NAMES = ['bound_cidrs', 'explicit_max_ttl', 'max_ttl', 'num_uses', 'period', 'policies', 'ttl'];

const isUnset = (value: unknown): boolean => !value || (typeof value === 'object' && Object.keys(value).length === 0);

function isDefault({ kind, settings }: ExportedObject, name: string, value: unknown): boolean {
  // Only a global quota is inheritable by default.
  if (name === 'inheritable') return value === (settings.path === '');
  if (UNSET_BY_DEFAULT.includes(name)) return isUnset(value);
  return isDeepStrictEqual(value, DEFAULTS_BY_KIND[kind]?.[name] ?? DEFAULTS[name]);
}

function attributesOf({ type, block, attributes }: Resource): readonly string[] {
  if (attributes) return Object.keys(attributes);
  return [type, ...(block === undefined ? [] : [`${type}.${block}`])].flatMap((key) => {
    const names = TERRAFORM_ATTRIBUTES.get(key);
    assert(names !== undefined, `the attributes of the resource ${key} are listed`);
    return names;
  });
}

/** The names of the settings that another cluster would lack if it were built from these resources. */
export function lostSettings(object: ExportedObject, resources: readonly Resource[]): readonly string[] {
  const { kind, settings } = object;
  const taken = new Set(resources.flatMap(attributesOf));
  const isKept = (name: string, value: unknown): boolean => {
    if (taken.has(name) || taken.has(RENAMED.get(name) ?? name) || IMPLIED[kind]?.includes(name)) return true;
    const isRepeated = OLDER_TOKEN_NAMES.includes(name) && isDeepStrictEqual(value, settings[`token_${name}`]);
    return isRepeated || isDefault(object, name, value);
  };
  const lost = Object.entries(settings).flatMap(([name, value]) => {
    if (isKept(name, value)) return [];
    if (!GROUPS.includes(name)) return [name];
    const members = (isData(value) ? [value] : itemsOf(value)).flatMap((item) => Object.entries(item));
    return members.filter((member) => !isKept(...member)).map(([member]) => `${name}.${member}`);
  });
  return [...new Set(lost)].sort();
}
