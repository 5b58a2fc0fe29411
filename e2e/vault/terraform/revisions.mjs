/**
 * What the second variant of the configuration changes, as the API shows it: `path: { field: [before, after] }`.
 * An empty plan does not prove this, since the provider does not read every attribute back.
 */

/** An empty value of any type, or a missing field. */
export const NONE = Symbol('none');

const NETWORKS = [['10.10.0.0/16', '127.0.0.0/8'], NONE];
const POLICIES = [['auditor', 'payments'], ['payments']];
const NO_AUDITOR = [['auditor'], NONE];

export const REVISIONS = {
  'sys/config/cors': {
    allowed_origins: [['https://old.example.com', 'https://portal.example.com'], ['https://portal.example.com']],
  },
  'sys/config/auditing/request-headers/x-trace-id': { 'x-trace-id': [{ hmac: true }, { hmac: false }] },
  'sys/config/control-group': { max_ttl: ['14400', '7200'] },
  'sys/quotas/config': {
    enable_rate_limit_audit_logging: [true, false],
    rate_limit_exempt_paths: [['sys/health', 'sys/leader'], ['sys/health']],
  },
  'sys/quotas/rate-limit/transit': { rate: [500, 900.5], block_interval: [30, 5] },
  'sys/quotas/rate-limit/retail': { inheritable: [true, false], secondary_rate: [500, 800] },
  'sys/quotas/lease-count/ledger': { max_leases: [1000, 2000] },
  'sys/storage/raft/autopilot/configuration': { max_trailing_logs: [2000, 3000] },
  'sys/storage/raft/snapshot-auto/config/hourly': { retain: [24, 48] },
  'sys/namespaces/retail': { 'custom_metadata.owner': ['retail', 'branches'] },
  'sys/auth/machines/tune': {
    description: ['Services and batch jobs', 'Batch jobs'],
    default_lease_ttl: [3600, 1800],
    audit_non_hmac_request_keys: [['metadata', 'role_id'], ['role_id']],
    passthrough_request_headers: [['X-Trace-Id'], NONE],
  },
  'sys/auth/gcp/tune': { description: ['Data warehouse', 'Analytics'] },
  'auth/gcp/role/analytics': { token_policies: POLICIES },
  'auth/azure/config': { resource: ['https://vault.example.com', 'https://coffer.example.com'] },
  'auth/azure/role/reports': { bound_resource_groups: [['archive', 'reports'], ['reports']] },
  'sys/mounts/apps/tune': {
    description: ['Secrets of applications', NONE],
    listing_visibility: ['unauth', 'hidden'],
    allowed_response_headers: [['X-Trace-Id'], NONE],
  },
  'sys/mounts/archive-2019': { type: ['kv', NONE] },
  'sys/mounts/archive/2019': { type: [NONE, 'kv'] },
  'sys/policies/acl/cards': { name: ['cards', NONE] },

  'auth/token/roles/ci': {
    allowed_policies: POLICIES,
    allowed_policies_glob: [['ci-*'], NONE],
    disallowed_policies: [['admin'], NONE],
    allowed_entity_aliases: [['runner-*'], NONE],
    token_bound_cidrs: NETWORKS,
    token_explicit_max_ttl: [86400, 0],
  },
  'auth/machines/role/payments': {
    secret_id_bound_cidrs: NETWORKS,
    token_bound_cidrs: NETWORKS,
    token_policies: [['payments'], NONE],
    token_max_ttl: [7200, 0],
  },
  'auth/machines/role/cards': { token_ttl: [3600, NONE] },
  'auth/userpass/users/break-glass': { token_policies: NO_AUDITOR },
  'auth/radius/users/dave': { policies: POLICIES },
  'auth/staff/config': { token_policies: NO_AUDITOR, token_bound_cidrs: NETWORKS, request_timeout: [10, 20] },
  'auth/staff/groups/engineers': { policies: POLICIES },
  'auth/sso/config': { default_role: ['employee', NONE], jwt_supported_algs: [['ES256', 'RS256'], ['RS256']] },
  'auth/sso/role/employee': {
    groups_claim: ['groups', NONE],
    claim_mappings: [{ name: 'name', department: 'department' }, { name: 'name' }],
  },
  'auth/contractors/config': { token_policies: NO_AUDITOR, token_ttl: [1800, 900] },
  'auth/branches/config': { token_policies: NO_AUDITOR, bypass_okta_mfa: [true, false] },
  'auth/branches/users/carol': { groups: [['tellers'], NONE], policies: POLICIES },
  'auth/pipelines/config': { bound_issuer: ['https://ci.example.com', NONE] },
  'auth/pipelines/role/deploy': {
    bound_audiences: [['coffer', 'vault'], ['coffer']],
    bound_subject: ['pipeline', NONE],
    bound_claims: [{ ref: ['refs/heads/main', 'refs/tags/*'], project: ['bank/*'] }, { ref: ['refs/tags/*'] }],
    token_bound_cidrs: NETWORKS,
  },
  'auth/cert/certs/terminals': {
    allowed_common_names: [['*.atm.example.com', '*.pos.example.com'], ['*.atm.example.com']],
    allowed_organizational_units: [['terminals'], NONE],
    token_bound_cidrs: NETWORKS,
  },
  'auth/kubernetes/role/payments': {
    bound_service_account_names: [['api', 'worker'], ['api']],
    token_num_uses: [50, 0],
  },
  'auth/aws/config/client': {
    allowed_sts_header_values: [['X-Trace-Id'], NONE],
    iam_server_id_header_value: ['coffer.example.com', NONE],
  },
  'auth/aws/config/identity': { iam_alias: ['unique_id', 'full_arn'], ec2_metadata: [['account_id', 'ami_id'], NONE] },
  'auth/aws/role/functions': { token_policies: POLICIES, token_bound_cidrs: NETWORKS },
  'auth/aws/role/instances': { bound_region: [['eu-central-1', 'us-east-1'], ['us-east-1']] },
  'auth/spiffe/config': { audience: [['coffer', 'vault'], ['coffer']] },
  'auth/spiffe/role/billing': { workload_id_patterns: [['billing/*', 'invoices/+/api'], ['billing/*']] },

  'identity/entity/name/carol': {
    policies: NO_AUDITOR,
    metadata: [{ site: 'York', floor: '3' }, { site: 'Leeds' }],
    disabled: [false, true],
  },
  'identity/entity/name/robot': { policies: POLICIES },
  'identity/group/name/payments': {
    policies: [['payments'], NONE],
    metadata: [{ cost_centre: 'payments' }, NONE],
    'member_entity_ids.length': [2, 1],
  },
  'identity/group/name/everyone': {
    policies: POLICIES,
    'member_entity_ids.0.length': [36, NONE],
    'member_group_ids.length': [2, 1],
  },
  'identity/group/name/engineers': { 'alias.name': ['engineers', 'engineering'] },
  'identity/mfa/login-enforcement/staff': { auth_method_types: [['github', 'radius'], ['github']] },
  'identity/oidc/role/mesh': { ttl: [3600, 600], template: ['{"groups": {{identity.entity.groups.names}}}', NONE] },
  'identity/oidc/assignment/wiki': { 'entity_ids.0.length': [36, NONE] },
  'identity/oidc/client/wiki': { 'redirect_uris.length': [2, 1], access_token_ttl: [1800, 900] },

  'apps/config': { max_versions: [20, 5] },
  'apps/data/payments/api': { data: [{ key: 'first', limit: '5000' }, { key: 'second' }] },
  'apps/metadata/payments/api': { custom_metadata: [{ owner: 'payments', ticket: 'SEC-1' }, { owner: 'payments' }] },
  'apps/metadata/cards/api': { max_versions: [4, NONE] },
  'legacy/mainframe': { pin: ['0042', NONE] },
  'legacy/fax': { greeting: ['Grüezi', 'Grüß Gott'] },
  'retail/identity/group/name/advisers': { 'member_group_ids.length': [2, 1] },
  'retail/mortgages/kv/data/rates': { 'data.fixed': ['3.9', '4.1'] },
  'transit/keys/payments': { exportable: [false, true], auto_rotate_period: [2592000, 604800] },
  'transit/keys/cards': { name: ['cards', NONE] },
  'spiffe/role/reports': { ttl: ['300', '600'] },

  'pki-root/config/urls': {
    'crl_distribution_points.length': [2, 1],
    ocsp_servers: [['http://pki.example.com/ocsp'], NONE],
  },
  'pki/issuer/issuing': {
    leaf_not_after_behavior: ['truncate', 'err'],
    ocsp_servers: [['http://pki.example.com/issuing/ocsp'], NONE],
  },
  'pki/config/crl': { expiry: ['72h', '48h'], enable_delta: [true, false], max_crl_entries: [50000, 60000] },
  'pki/config/auto-tidy': { interval_duration: [43200, 21600], tidy_revoked_certs: [true, false] },
  'pki/config/acme': { eab_policy: ['new-account-required', 'always-required'] },
  'pki/roles/servers': {
    allowed_domains: [['old.example.com', 'svc.example.com'], ['svc.example.com']],
    allowed_uri_sans: [['spiffe://example.com/*'], NONE],
    allow_glob_domains: [true, false],
    ou: [['Platform'], NONE],
  },
  'pki-devices/config/est': {
    label_to_path_policy: [{ atm: 'role:devices', lab: 'sign-verbatim' }, { atm: 'role:devices' }],
  },
  'ssh/roles/operators': {
    allowed_users: ['deploy,root', 'deploy'],
    default_extensions: [{ 'permit-pty': '' }, NONE],
    'allowed_user_key_lengths.rsa': [[3072, 4096], NONE],
  },

  'ledger/config/ledger': { 'allowed_roles.length': [4, 3], 'connection_details.max_open_connections': [4, 8] },
  'ledger/roles/reader': { 'creation_statements.length': [2, 1], default_ttl: [3600, 1800] },
  'ledger/static-roles/batch': { rotation_period: [86400, 172800], 'rotation_statements.length': [1, 0] },
  'ledger/static-roles/nightly': { rotation_schedule: ['0 2 * * SAT', '0 3 * * SUN'] },
  'shop/config/orders': { allowed_roles: [['orders', 'refunds'], ['orders']] },
  'aws/roles/reports': {
    policy_arns: [['arn:aws:iam::aws:policy/ReadOnlyAccess'], NONE],
    iam_tags: [{ team: 'payments' }, NONE],
    user_path: ['/reports/', NONE],
  },
  'aws/roles/deploy': { session_tags: [{ pipeline: 'release' }, NONE], external_id: ['example-bank', NONE] },
  'aws/static-roles/mailer': { rotation_period: [86400, 172800] },
  'directory/library/support': {
    service_account_names: [['support-1', 'support-2'], ['support-1']],
    disable_check_in_enforcement: [true, false],
  },
  'broker/roles/publisher': {
    tags: ['monitoring', NONE],
    'vhosts./.write': ['.*', '^payments$'],
    'vhost_topics./': [{ 'amq.topic': { read: '', write: '^payments' } }, NONE],
  },
  'mesh/roles/web': {
    consul_policies: [['dns', 'web'], ['web']],
    node_identities: [['edge-1:dc1'], NONE],
    max_ttl: [3600, 0],
  },
  'jobs/config/access': { address: ['https://127.0.0.1:1', 'https://127.0.0.1:2'] },
  'jobs/config/lease': { ttl: [3600, 1800] },
  'jobs/role/deploy': { 'policies.length': [2, 1] },
  'cluster/roles/viewer': { allowed_kubernetes_namespaces: [['lending', 'payments'], ['payments']] },
  'cluster/roles/debugger': {
    extra_labels: [{ team: 'platform', tier: 'debug' }, { team: 'platform' }],
    extra_annotations: [{ ticket: 'SEC-2' }, NONE],
  },
};

/** The fields whose host is `127.0.0.1` in the first variant and `localhost` in the second: `path: field`. */
export const ADDRESSES = {
  'ledger/config/ledger': 'connection_details.connection_url',
  'ledger/config/documents': 'connection_details.connection_url',
  'ledger/config/tables': 'connection_details.connection_url',
  'shop/config/orders': 'connection_details.connection_url',
  'shop/config/sessions': 'connection_details.host',
  'directory/config': 'url',
  'auth/staff/config': 'url',
  'mesh/config/access': 'address',
};
