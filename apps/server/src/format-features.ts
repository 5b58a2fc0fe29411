import type { FormatFeature } from '@coffer/core-pipeline';

type Feature = Omit<FormatFeature, 'format'>;

const SYSTEM = ['system'];
const MOUNTS = /^(?:mounts|auth)\//;
const CONFIG = /^config$/;
const ROOT_ROTATION = ['rotation_period', 'rotation_schedule', 'rotation_window', 'disable_automated_rotation'];
const IDENTITY_TOKEN = ['identity_token_audience', 'identity_token_ttl'];

/** A mount's setting: `tune` takes it as a field, and the request that creates the mount as a member of `config`. */
const tuning = (...names: readonly string[]): readonly string[] => names.flatMap((name) => [name, `config.${name}`]);

const CORE_4: readonly Feature[] = [
  {
    types: SYSTEM,
    path: MOUNTS,
    fields: ['uuid', 'backend_uuid', 'import_hold', ...tuning('trim_request_trailing_slashes', 'identity_token_key')],
    values: { type: /^(?:azure|gcp|nomad)$/i, plugin_name: /^(?:azure|gcp|nomad)$/i },
  },
  { types: SYSTEM, path: /^(?:plugins\/(?:catalog|pins|runtimes|import)|import|incidents\/respond)/ },
  { types: SYSTEM, path: /^storage\/raft\/snapshot-auto\//, values: { storage_type: /^(?:azure-blob|google-gcs)$/ } },
  {
    types: SYSTEM,
    path: /^(?:policy|policies\/acl)\//,
    values: Object.fromEntries(
      ['policy', 'rules'].map((name) => [name, /\b(?:mfa_methods|self_authorization)(?="?\s*[=:])|(?<=")recover(?=")/]),
    ),
  },
  { types: ['identity'], path: /^entity(?:\/|$)/, fields: ['external_id', 'create_only'] },
  { types: ['identity'], path: /^(?:entity-alias|alias|group)(?:\/|$)/, fields: ['issuer', 'create_only'] },
  { types: ['identity'], path: /^mfa\/(?:method|import)\/(?:duo|okta|pingid)/ },
  { types: ['identity'], path: /^mfa\/login-enforcement\//, fields: ['import_id'] },
  { types: ['identity'], path: /^\w+\/import/, fields: ['replace', 'remove', 'alias', 'creation_time'] },
  { types: ['auth/token'], path: /^import\// },
  {
    types: ['auth/token'],
    path: /^import$/,
    fields: ['ancestor_expire_time', 'alias_mount_accessor', 'login', 'wrapped_response', 'creation_path', 'replace'],
  },
];

const AUTH_4: readonly Feature[] = [
  { path: /^(?:config|role|users|certs|import)(?:\/|$)/, fields: ['alias_metadata', 'keep_stored_secrets'] },
  { types: ['auth/aws', 'auth/cert'], path: /^import\// },
  { types: ['auth/aws'], path: /^config\/client$/, fields: ['role_arn', ...IDENTITY_TOKEN, ...ROOT_ROTATION] },
  { types: ['auth/aws'], path: /^config\/identity$/, values: { iam_alias: /^canonical_arn$/ } },
  { types: ['auth/cert'], path: /^certs\//, fields: ['allowed_organizations'] },
  { types: ['auth/cert'], path: CONFIG, fields: ['enable_metadata_on_failures'] },
  {
    types: ['auth/ldap', 'auth/kerberos'],
    path: /^config(?:\/ldap)?$/,
    fields: ['rotation_url', ...ROOT_ROTATION],
    values: { schema: /^(?:ad|racf)$/i },
  },
  { types: ['auth/okta'], path: CONFIG, fields: ['organization', 'token', 'production'] },
];

const SECRETS_4: readonly Feature[] = [
  { types: ['aws', 'database', 'ldap', 'pki', 'ssh', 'transit'], path: /^import\// },
  { types: ['kv'], path: /^import\//, fields: ['stage', 'replace', 'last_updated_by'] },
  {
    types: ['aws'],
    path: /^config\/root$/,
    fields: ['sts_fallback_endpoints', 'sts_fallback_regions', ...IDENTITY_TOKEN, ...ROOT_ROTATION],
  },
  { types: ['database'], path: /^config\//, values: { plugin_name: /^(?:mongodb|mssql)-database-plugin$/ } },
  { types: ['ldap'], path: CONFIG, fields: ROOT_ROTATION, values: { credential_type: /^phrase$/i } },
  { types: ['pki'], path: /^roles\//, values: { serial_number_source: /^json$/ } },
  { types: ['pki'], path: /^(?:intermediate|issuers\/generate\/intermediate)\//, fields: ['key_usage'] },
  { types: ['pki'], path: /^(?:issuer\/[^/]+\/)?sign-verbatim/, fields: ['other_sans'] },
  { types: ['pki'], path: /^certs\/import$/, fields: ['acme_account_id', 'merge'] },
  { types: ['pki'], path: /^acme\/mgmt\// },
  {
    types: ['pki'],
    path: /^config\/(?:crl|acme|auto-tidy)$/,
    fields: [
      'max_crl_entries',
      'challenge_permitted_ip_ranges',
      'challenge_excluded_ip_ranges',
      'min_startup_backoff_duration',
      'max_startup_backoff_duration',
      'maintain_stored_certificate_counts',
      'publish_stored_certificate_count_metrics',
    ],
  },
  {
    types: ['transit'],
    path: /^(?:encrypt|datakey|rewrap)\//,
    values: { padding_scheme: /^pkcs1v15$/i, encrypt_padding_scheme: /^pkcs1v15$/i },
    when: (_, isLegacy) => !isLegacy('transit-padding'),
  },
];

/** Names of the process's own streams, other than those that earlier releases open. */
const NEW_STREAMS = /^(?:stderr$|\/+proc\/|(?!\/dev\/(?:stdout|null)$)\/+dev\/+(?:std\w*|fd|null))/i;

/** Whether a group of a child namespace gets a member from elsewhere. IDs come as a list, or separated by commas. */
const hasAncestorMember: NonNullable<Feature['when']> = ({ namespace, data }) =>
  namespace.path !== '' &&
  [data.member_entity_ids, data.member_group_ids]
    .flat()
    .flatMap((ids) => (typeof ids === 'string' ? ids.split(',') : []))
    .some((id) => id.trim() !== '' && !id.includes(`.${namespace.id}`));

const FORMAT_5: readonly Feature[] = [
  {
    types: ['identity'],
    path: /^group(?:\/|$)/,
    fields: ['member_entity_ids', 'member_group_ids'],
    when: hasAncestorMember,
  },
  { types: ['identity'], path: /^group\/import$/, when: ({ namespace }) => namespace.path !== '' },
  { types: ['identity'], path: /^group\/import\// },
  { types: SYSTEM, path: /^config\/group-policy-application$/ },
  { types: SYSTEM, path: /^config\/credential-moves$/ },
  {
    types: SYSTEM,
    path: /^replication\/dr\/secondary\/lost-writes\//,
    when: ({ operation }) => operation === 'delete',
  },
  { types: SYSTEM, path: /^replication\/performance\// },
  { types: SYSTEM, path: /^internal\/audit\/verify$/ },
  { types: SYSTEM, path: /^internal\/audit\/(?:policy-usage\/|policy-replay\/|secret-readers$|unread-secrets$)/ },
  { types: SYSTEM, path: /^policies\/(?:history|rollback)\// },
  { types: SYSTEM, path: /^config\/control-group$/, when: ({ namespace }) => namespace.path !== '' },
  { types: SYSTEM, path: /^plugins\/(?:catalog|pins)\/[^/]+\/[^/]+\/./ },
  { types: SYSTEM, path: /^auth\//, values: { type: /^aws-ec2$/i } },
  { types: SYSTEM, path: /^audit\//, values: { 'options.file_path': NEW_STREAMS, 'options.path': NEW_STREAMS } },
  { types: SYSTEM, path: /^mfa\/method\// },
  { types: SYSTEM, path: /^(?:control-group\/(?:reject|run)|internal\/ui\/session)$/ },
  { types: SYSTEM, path: /^audit\//, fields: ['options.filter', 'options.fallback'] },
  { types: SYSTEM, path: /^quotas\/tenant/ },
  { types: SYSTEM, path: /^managed-keys\// },
  { types: ['pki'], path: /^(?:root|intermediate|issuers|keys)\/(?:generate|rotate)\/(?:\w+\/)?kms$/ },
  { types: ['ssh'], path: /^(?:config\/ca$|issuers\/import|import\/)/, fields: ['managed_key_name', 'managed_key_id'] },
  { types: ['transit'], path: /^keys\//, values: { type: /^managed_key$/ } },
  { types: SYSTEM, path: /^rotate\/batch-token-key/ },
  { types: ['auth/token'], path: /^revoke-batch$/ },
  { types: ['auth/token'], path: /^revoke(?:-self)?$/, fields: ['batch'] },
  {
    types: ['pki'],
    path: /^(?:issue|sign)/,
    fields: ['pkcs12_password', 'pkcs12_encoder'],
    values: { format: /^pkcs12_bundle$/ },
  },
  { types: ['ldap'], path: CONFIG, fields: ['self_managed'] },
  { types: ['ldap'], path: /^static-role\//, fields: ['password'] },
];

/** What each data format added to the API. Such a write is rejected until all members of the cluster support it. */
export const FORMAT_FEATURES: readonly FormatFeature[] = [
  ...[...CORE_4, ...AUTH_4, ...SECRETS_4].map((feature) => ({ ...feature, format: 4 })),
  ...FORMAT_5.map((feature) => ({ ...feature, format: 5 })),
];
