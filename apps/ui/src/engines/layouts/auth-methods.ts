import type { ObjectKind } from './object-kind.ts';

const TOKENS = ['token_policies', 'token_ttl', 'token_max_ttl'];
const CONFIG = { path: 'config', title: 'Configuration', noun: 'configuration' };
const ROLES = { path: 'role/', title: 'Roles', noun: 'role' };
const USERS = { path: 'users/', title: 'Users', noun: 'user' };

const LDAP: readonly ObjectKind[] = [
  {
    ...CONFIG,
    groups: {
      Connection: ['url', 'starttls', 'certificate', 'binddn', 'bindpass'],
      'User search': ['userdn', 'userattr', 'userfilter', 'upndomain'],
      'Group search': ['groupdn', 'groupattr', 'groupfilter'],
    },
    required: ['url'],
    resend: [],
    check: 'check',
  },
  {
    path: 'groups/',
    title: 'Groups',
    noun: 'group',
    groups: { Access: ['policies'] },
    resend: 'all',
    allowsSlashInName: true,
    note: 'Members of the LDAP group with this name get these policies.',
  },
  { ...USERS, groups: { Access: ['policies', 'groups'] }, resend: 'all', allowsSlashInName: true },
];

const JWT: readonly ObjectKind[] = [
  {
    ...CONFIG,
    groups: {
      Provider: ['oidc_discovery_url', 'oidc_discovery_ca_pem', 'oidc_client_id', 'oidc_client_secret'],
      Login: ['default_role', 'bound_issuer'],
    },
    resend: 'all',
    readOnly: ['status'],
    check: 'check',
  },
  {
    ...ROLES,
    groups: {
      Login: ['role_type', 'allowed_redirect_uris', 'oidc_scopes', 'user_claim', 'groups_claim'],
      Restrictions: ['bound_audiences', 'bound_subject', 'bound_claims'],
      Tokens: TOKENS,
    },
    required: ['user_claim'],
    choices: {
      role_type: ['oidc', 'jwt'],
      bound_claims_type: ['string', 'glob'],
      callback_mode: ['client', 'direct', 'device'],
    },
    resend: ['role_type', 'bound_claims_type', 'callback_mode', 'oidc_disable_confirmation'],
  },
];

const KUBERNETES: readonly ObjectKind[] = [
  {
    ...CONFIG,
    groups: { 'API server': ['kubernetes_host', 'kubernetes_ca_cert', 'token_reviewer_jwt', 'disable_local_ca_jwt'] },
    required: ['kubernetes_host'],
    resend: 'all',
    readOnly: ['token_reviewer_jwt_set'],
    check: 'check',
  },
  {
    ...ROLES,
    groups: {
      Workloads: ['bound_service_account_names', 'bound_service_account_namespaces', 'audience'],
      Tokens: TOKENS,
    },
    required: ['bound_service_account_names'],
    resend: [],
  },
];

const APPROLE: readonly ObjectKind[] = [
  {
    ...ROLES,
    groups: { Tokens: TOKENS, 'Secret IDs': ['secret_id_ttl', 'secret_id_num_uses', 'secret_id_bound_cidrs'] },
    resend: [],
  },
];

export const AUTH_METHODS: ReadonlyMap<string, readonly ObjectKind[]> = new Map([
  ['approle', APPROLE],
  ['jwt', JWT],
  ['kubernetes', KUBERNETES],
  ['ldap', LDAP],
  ['oidc', JWT],
  ['userpass', [{ ...USERS, groups: { Login: ['password'], Tokens: TOKENS }, resend: [] }]],
]);
