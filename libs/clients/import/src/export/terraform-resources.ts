/*
 * The resources of Terraform's Vault provider 5.9, by the kind of an object. A type is listed only if its import leaves
 * the object intact: for most that hold a credential, the first apply would erase it.
 */
import { isData } from '../verify/objects.ts';
import type { Data } from '../verify/objects.ts';
import type { ExportedObject } from './read-configuration.ts';
import { itemsOf } from './sources.ts';

export interface Resource {
  /** Without `vault_`. */
  readonly type: string;
  readonly id: string;
  /** Tells it from the object's other resources. */
  readonly part?: string;
  /** The nested block that has further settings. */
  readonly block?: string;
  /** Its whole configuration, for the types whose configuration Terraform generates with errors. */
  readonly attributes?: Data;
}

type Importer = (object: ExportedObject) => readonly Resource[];

/** The ID is the object's API path within its namespace. */
const byPath =
  (type: string): Importer =>
  ({ namespace, path }) => [{ type, id: path.slice(namespace.length) }];

/** The ID is the name or ID under which the object is listed. */
const byName =
  (type: string): Importer =>
  ({ name }) => [{ type, id: name }];

/** Each namespace has these mounts by itself. */
const BUILT_IN = /^(ns_)?(system|identity|cubbyhole|token)$/;

const secretsEngine: Importer = ({ name, data }) =>
  BUILT_IN.test(String(data.type)) ? [] : [{ type: 'mount', id: name }];

/** Terraform would generate an invalid `listing_visibility`. Without `tune`, it leaves the tuning as it is. */
const authMethod: Importer = ({ name, data: { type, description, local } }) => {
  if (BUILT_IN.test(String(type))) return [];
  return [{ type: 'auth_backend', id: name, attributes: { type, path: name, description, local } }];
};

const TOKEN_ROLE_FIELDS = [
  ...['allowed_entity_aliases', 'allowed_policies', 'allowed_policies_glob', 'disallowed_policies'],
  ...['disallowed_policies_glob', 'orphan', 'path_suffix', 'renewable', 'token_bound_cidrs', 'token_explicit_max_ttl'],
  ...['token_no_default_policy', 'token_num_uses', 'token_type'],
];
/** The provider rejects `token_period` beside `token_ttl`, even if one of them is 0. It resets what is left out. */
const TOKEN_ROLE_TIMES = ['token_max_ttl', 'token_period', 'token_ttl'];

/** A role that the provider cannot describe in full would lose a limit, at the first apply or when it is recreated. */
const tokenRole: Importer = ({ name, data }) => {
  if (data.temporary_access_group || (data.token_period && data.token_ttl)) return [];
  const fields = [...TOKEN_ROLE_FIELDS, ...TOKEN_ROLE_TIMES.filter((field) => data[field])];
  const attributes = { role_name: name, ...Object.fromEntries(fields.map((field) => [field, data[field]])) };
  return [{ type: 'token_auth_backend_role', id: `auth/token/roles/${name}`, attributes }];
};

/** What the database engine shows in place of a password in a connection string. */
const SERVER_MASK = 'xxxxx';

/**
 * Other plugins require a password in Terraform's configuration. A URL whose password the server has masked would be
 * written back in that form.
 */
const connection: Importer = (object) => {
  const { plugin_name: plugin, connection_details: details } = object.settings;
  const isMasked = JSON.stringify(details).includes(SERVER_MASK);
  const block = /^(postgresql|mysql)-database-plugin$/.exec(String(plugin))?.[1];
  if (block === undefined || isMasked) return [];
  return byPath('database_secret_backend_connection')(object).map((resource) => ({ ...resource, block }));
};

/** The provider would add the default usages to an empty `key_usage`, and its updates erase `parameter_set`. */
const pkiRole: Importer = (object) => {
  const { key_usage: usages, parameter_set: parameterSet } = object.data;
  const isImportable = Array.isArray(usages) && usages.length > 0 && !parameterSet;
  return isImportable ? byPath('pki_secret_backend_role')(object) : [];
};

/** The provider joins a claim's values with commas, and splits them again. Any type but a string fails its plan. */
const isPlainClaimValue = (value: unknown): boolean =>
  typeof value === 'string' && !value.includes(',') && value === value.trim();

const jwtRole: Importer = (object) => {
  const { bound_claims: claims } = object.data;
  const values = Object.values(isData(claims) ? claims : {}).flat();
  return values.every(isPlainClaimValue) ? byPath('jwt_auth_backend_role')(object) : [];
};

const entity: Importer = ({ name, data }) => [
  { type: 'identity_entity', id: name },
  ...itemsOf(data.aliases).map((alias) => ({
    type: 'identity_entity_alias',
    id: String(alias.id),
    part: String(alias.mount_path),
  })),
];

const group: Importer = ({ name, data: { alias } }) => [
  { type: 'identity_group', id: name },
  ...(isData(alias) && typeof alias.id === 'string' ? [{ type: 'identity_group_alias', id: alias.id }] : []),
];

export const IMPORTERS: Readonly<Record<string, Importer>> = {
  'sys/mounts/': secretsEngine,
  'sys/auth/': authMethod,
  'sys/audit/': byName('audit'),
  'sys/namespaces/': byName('namespace'),
  'sys/policies/acl/': byName('policy'),
  'sys/policies/password/': byName('password_policy'),
  'sys/quotas/config': byPath('quota_config'),
  'sys/quotas/lease-count/': byName('quota_lease_count'),
  'sys/quotas/rate-limit/': byName('quota_rate_limit'),
  'sys/config/cors': (object) => (object.data.enabled ? byPath('sys_config_cors')(object) : []),
  'sys/storage/raft/autopilot/configuration': byPath('raft_autopilot'),
  'sys/plugins/runtimes/catalog/': byName('plugin_runtime'),

  'identity/entity/id/': entity,
  'identity/group/id/': group,
  'identity/mfa/method/': ({ name, data }) => (data.type === 'totp' ? [{ type: 'identity_mfa_totp', id: name }] : []),
  'identity/mfa/login-enforcement/': byName('identity_mfa_login_enforcement'),
  'identity/oidc/key/': byName('identity_oidc_key'),
  'identity/oidc/role/': byName('identity_oidc_role'),
  'identity/oidc/scope/': byPath('identity_oidc_scope'),

  'auth/approle/role/': byPath('approle_auth_backend_role'),
  'auth/aws/config/certificate/': byPath('aws_auth_backend_cert'),
  'auth/aws/config/identity': byPath('aws_auth_backend_config_identity'),
  'auth/aws/config/sts/': byPath('aws_auth_backend_sts_role'),
  'auth/aws/role/': byPath('aws_auth_backend_role'),
  'auth/azure/role/': byPath('azure_auth_backend_role'),
  'auth/gcp/role/': byPath('gcp_auth_backend_role'),
  'auth/github/map/teams/': byPath('github_team'),
  'auth/github/map/users/': byPath('github_user'),
  'auth/jwt/role/': jwtRole,
  'auth/kubernetes/config': byPath('kubernetes_auth_backend_config'),
  'auth/kubernetes/role/': byPath('kubernetes_auth_backend_role'),
  'auth/ldap/groups/': byPath('ldap_auth_backend_group'),
  'auth/ldap/users/': byPath('ldap_auth_backend_user'),
  'auth/okta/groups/': ({ mount: at, name }) => [
    { type: 'okta_auth_backend_group', id: at.slice('auth/'.length) + name },
  ],
  'auth/spiffe/role/': byPath('spiffe_auth_backend_role'),
  'auth/token/roles/': tokenRole,

  'database/config/': connection,
  'pki/config/est': byPath('pki_secret_backend_config_est'),
  'pki/config/scep': byPath('pki_secret_backend_config_scep'),
  'sys/sync/config': () => [{ type: 'secrets_sync_config', id: 'global_config' }],
  'sys/sync/destinations/gh/': byName('secrets_sync_gh_destination'),
  'aws/roles/': byPath('aws_secret_backend_role'),
  'aws/static-roles/': byPath('aws_secret_backend_static_role'),
  'consul/roles/': byPath('consul_secret_backend_role'),
  'database/roles/': byPath('database_secret_backend_role'),
  'database/static-roles/': byPath('database_secret_backend_static_role'),
  'kubernetes/roles/': byPath('kubernetes_secret_backend_role'),
  'kv-v2/config': byPath('kv_secret_backend_v2'),
  'nomad/role/': byPath('nomad_secret_role'),
  'pki/config/acme': byPath('pki_secret_backend_config_acme'),
  'pki/config/cluster': byPath('pki_secret_backend_config_cluster'),
  'pki/config/issuers': byPath('pki_secret_backend_config_issuers'),
  'pki/config/urls': byPath('pki_secret_backend_config_urls'),
  'pki/issuer/': ({ mount: at, name }) => [{ type: 'pki_secret_backend_issuer', id: `${at}issuer/${name}` }],
  'pki/roles/': pkiRole,
  'rabbitmq/roles/': byPath('rabbitmq_secret_backend_role'),
  'spiffe/config': byPath('spiffe_secret_backend_config'),
  'spiffe/role/': byPath('spiffe_secret_backend_role'),
  'ssh/roles/': byPath('ssh_secret_backend_role'),
  'transit/keys/': byPath('transit_secret_backend_key'),
};
