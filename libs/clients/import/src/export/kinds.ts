/* What an export writes of each kind of object. A kind is named by the type of its mount and the path of its source. */
import { isData } from '../verify/objects.ts';
import type { Data } from '../verify/objects.ts';
import type { ReadOptions } from './export-reader.ts';
import { secretsInEndpoint } from './secrets/addresses.ts';
import { wholeText } from './secrets/ranges.ts';
import type { SecretFinder } from './secrets/ranges.ts';
import { itemsOf } from './sources.ts';

export interface KindRules extends Pick<ReadOptions, 'absentStatus' | 'failsOnWarning' | 'query'> {
  /** Fields that are IDs, or that change without a write. */
  readonly omit?: readonly string[];
  /** The settings of an object that is mostly status. */
  readonly only?: readonly string[];
  /** Returns fields that replace those of the response. */
  readonly replace?: (data: Data) => Data;
  /** By the name of a field: what is secret in it, where the general rules would not know. */
  readonly secrets?: Readonly<Record<string, SecretFinder>>;
  /** The field by which other objects refer to it. */
  readonly idField?: string;
  /** For an object that is listed by ID: its folder in the export, and the field with its name. */
  readonly named?: { readonly folder: string; readonly field: string };
}

/** Left out of every kind. */
const STATE_FIELDS: readonly string[] = [
  ...['last_vault_rotation', 'next_vault_rotation', 'last_rotation_error', 'last_rotation_error_time'],
  ...['creation_time', 'last_update_time', 'last_updated', 'last_updated_time', 'active_username'],
  ...['namespace_id', 'namespace_path'],
];

const pick = (data: Data, fields: readonly string[]): Data =>
  Object.fromEntries(Object.entries(data).filter(([field]) => fields.includes(field)));

/** The name of an AppRole's alias is its role ID, which may be all that a login needs. */
const shownAlias = (alias: Data): Data => ({
  ...pick(alias, ['mount_accessor', 'custom_metadata', 'external_id', 'issuer']),
  [alias.mount_type === 'approle' ? 'role_id' : 'name']: alias.name,
});

/** The trust policy of an AWS role may admit each caller that knows its external ID. */
const EXTERNAL_ID = { external_id: wholeText };

/** So that a diff shows the line that has changed. */
const policyLines = ({ policy }: Data): Data => ({ policy: String(policy).split('\n') });

/** The response has a row for each key of a secret, and the status of its copy. */
function syncedSecrets({ associated_secrets: rows }: Data): Data {
  const paths = itemsOf(Object.values(isData(rows) ? rows : {})).map(
    ({ mount, secret_name: name }) => `${String(mount)}/${String(name)}`,
  );
  return { associated_secrets: [...new Set(paths)].sort() };
}

const MOUNT: KindRules = {
  idField: 'accessor',
  omit: ['uuid', 'running_plugin_version', 'running_sha256', 'deprecation_status', 'tainted'],
};
const ISSUER: KindRules = {
  idField: 'issuer_id',
  named: { folder: 'issuer/', field: 'issuer_name' },
  omit: ['ca_chain', 'revoked_in_chain'],
};

const forTypes = (folder: string, types: readonly string[], rules: KindRules, below = ''): Record<string, KindRules> =>
  Object.fromEntries(types.map((type) => [`${folder}/${type}/${below}`, rules]));

const DESTINATIONS = ['aws-sm', 'azure-kv', 'gcp-sm', 'gh'];

export const KINDS: Readonly<Record<string, KindRules>> = {
  'sys/mounts/': MOUNT,
  'sys/auth/': MOUNT,
  'sys/namespaces/': { only: ['custom_metadata', 'locked'] },
  'sys/policies/acl/': { omit: ['version', 'modified'], replace: policyLines },
  'sys/policies/password/': { replace: policyLines },
  'sys/config/oauth-resource-server/': { omit: ['config_id'] },
  'sys/config/ui': { omit: ['default_headers'] },
  'sys/config/ui/headers/': { query: { multivalue: 'true' }, secrets: { values: wholeText } },
  'sys/events/webhooks/': {
    omit: ['owner', 'waiting', 'missed', 'failed_attempts', 'last_error', 'last_delivery'],
    secrets: { url: secretsInEndpoint },
  },
  'sys/secrets/rotations/': {
    only: ['url', 'keys', 'period', 'overlap', 'allowed_internal_addresses', 'ca_pem'],
    secrets: { url: secretsInEndpoint },
  },
  'sys/internal/counters/config': { only: ['enabled', 'default_report_months', 'retention_months'] },
  'sys/plugins/catalog/': { secrets: { args: wholeText } },
  'sys/quotas/lease-count/': { omit: ['counter'] },
  'sys/quotas/tenant/': { omit: ['usage'] },
  'sys/replication/dr/config': { absentStatus: 400 },
  'sys/sync/config': { omit: ['paused_reason', 'needs_resume'] },
  ...forTypes('sys/sync/destinations', DESTINATIONS, { omit: ['owner', 'purging'], secrets: EXTERNAL_ID }),
  ...forTypes(
    'sys/sync/destinations',
    DESTINATIONS,
    { only: ['associated_secrets'], replace: syncedSecrets, failsOnWarning: true },
    'associations',
  ),
  ...forTypes('sys/managed-keys', ['awskms', 'azurekeyvault', 'gcpckms', 'pkcs11'], { idField: 'UUID' }),

  'identity/entity/id/': {
    idField: 'id',
    named: { folder: 'entity/name/', field: 'name' },
    omit: ['group_ids', 'direct_group_ids', 'inherited_group_ids', 'merged_entity_ids', 'duplicate_entity_ids'],
    replace: ({ aliases }) => ({ aliases: itemsOf(aliases).map(shownAlias) }),
    secrets: { role_id: wholeText },
  },
  'identity/group/id/': {
    idField: 'id',
    named: { folder: 'group/name/', field: 'name' },
    omit: ['parent_group_ids', 'modify_index'],
    replace: ({ alias, type }) => ({
      alias: isData(alias) && alias.id ? shownAlias(alias) : null,
      // Logins decide who is in an external group.
      ...(type === 'external' && { member_entity_ids: undefined }),
    }),
  },
  'identity/mfa/method/': { idField: 'id', named: { folder: 'mfa/method/', field: 'name' } },
  'identity/mfa/login-enforcement/': { omit: ['id'] },
  'identity/oidc/client/': { idField: 'client_id', omit: ['client_secret'] },
  'identity/oidc/role/': { idField: 'client_id' },
  'identity/scim/client/': { idField: 'client_id', omit: ['deleting'] },
  'identity/agent-registry/registration/id/': {
    idField: 'id',
    named: { folder: 'agent-registry/registration/display-name/', field: 'display_name' },
  },

  // The rotation of a root credential replaces its key's ID, too.
  'auth/aws/config/client': { omit: ['access_key'] },
  'auth/gcp/config': { omit: ['private_key_id'] },
  'aws/config/root': { omit: ['access_key'] },
  'azure/config': { omit: ['root_password_expiration_date'] },
  'ldap/config': { omit: ['last_bind_password_rotation'] },

  'auth/aws/config/sts/': { secrets: EXTERNAL_ID },
  'auth/aws/role/': { omit: ['role_id'] },
  // A list with a URL is refreshed from there.
  'auth/cert/crls/': { replace: ({ cdp }) => (isData(cdp) ? { cdp: { url: cdp.url }, serials: undefined } : {}) },
  'auth/gcp/role/': { omit: ['role_id'] },
  'auth/jwt/config': { omit: ['status'] },
  'auth/passkey/users/': { omit: ['passkeys'] },
  'acme/certificates/': { only: ['account', 'dns_provider', 'domains', 'key_type', 'key_bits'] },
  'acme/dns-providers/': { omit: ['records'] },
  'aws/roles/': { secrets: EXTERNAL_ID },
  'aws/static-roles/': { omit: ['id'], secrets: EXTERNAL_ID },
  'consul/config/access': { absentStatus: 400 },
  'gcp/roleset/': { omit: ['service_account_email'] },
  'pki/issuer/': ISSUER,
  'pki/key/': { idField: 'key_id', named: { folder: 'key/', field: 'key_name' }, omit: ['private_key'] },
  'ssh/config/ca': { omit: ['issuer_id'] },
  'ssh/config/issuers': { absentStatus: 400 },
  'ssh/issuer/': ISSUER,
  'transit/keys/': { omit: ['latest_version', 'keys', 'backup_info', 'restore_info'] },
};

/** Whether an export writes this field of a response. */
export function isSetting(kind: string, field: string): boolean {
  const { omit = [], only, idField } = KINDS[kind] ?? {};
  return only?.includes(field) ?? !(field === idField || omit.includes(field) || STATE_FIELDS.includes(field));
}

/** The settings in a response. They may still hold IDs and secrets. */
export function settingsOf(kind: string, data: Data): Data {
  const fields = Object.entries({ ...data, ...KINDS[kind]?.replace?.(data) });
  return Object.fromEntries(fields.filter(([field, value]) => value !== undefined && isSetting(kind, field)));
}
