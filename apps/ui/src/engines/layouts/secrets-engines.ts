import type { ObjectKind, Values } from './object-kind.ts';

const ROLES = { path: 'roles/', title: 'Roles', noun: 'role' };

const DATABASE: readonly ObjectKind[] = [
  {
    path: 'config/',
    title: 'Connections',
    noun: 'connection',
    groups: {
      Database: ['plugin_name', 'connection_url', 'host', 'port'],
      Credentials: ['username', 'password'],
      Access: ['allowed_roles'],
    },
    required: ['plugin_name'],
    resend: [],
    flatten: ({ connection_details: details, root_credentials_rotate_statements: statements, ...rest }) => ({
      ...(details as Values),
      ...rest,
      root_rotation_statements: statements,
    }),
    note: 'Saving tests the connection first, unless "Verify connection" is set to No.',
  },
  {
    ...ROLES,
    groups: {
      Database: ['db_name', 'creation_statements', 'revocation_statements'],
      Leases: ['default_ttl', 'max_ttl'],
    },
    required: ['db_name'],
    resend: [],
  },
  {
    path: 'static-roles/',
    title: 'Static roles',
    noun: 'static role',
    groups: { Account: ['db_name', 'username'], Rotation: ['rotation_period', 'rotation_schedule', 'rotation_window'] },
    required: ['db_name', 'username'],
    resend: [],
    note: 'Creating a static role rotates the password of its database user, unless "Skip import rotation" is Yes.',
  },
];

const PKI: readonly ObjectKind[] = [
  {
    ...ROLES,
    groups: {
      Names: [
        'allowed_domains',
        'allow_subdomains',
        'allow_bare_domains',
        'allow_wildcard_certificates',
        'allow_localhost',
        'allow_ip_sans',
      ],
      Certificates: ['issuer_ref', 'ttl', 'max_ttl', 'key_type', 'key_bits', 'server_flag', 'client_flag'],
    },
    resend: 'all',
  },
  {
    path: 'config/urls',
    title: 'URLs in certificates',
    noun: 'URL configuration',
    groups: { URLs: ['issuing_certificates', 'crl_distribution_points', 'ocsp_servers'] },
    resend: [],
  },
];

const SSH: readonly ObjectKind[] = [
  {
    ...ROLES,
    groups: {
      Type: ['key_type', 'allow_user_certificates', 'allow_host_certificates'],
      Principals: ['default_user', 'allowed_users', 'allowed_domains'],
      Certificates: ['ttl', 'max_ttl', 'default_extensions'],
    },
    required: ['key_type'],
    choices: { key_type: ['ca', 'otp'] },
    resend: 'all',
  },
];

export const SECRETS_ENGINES: ReadonlyMap<string, readonly ObjectKind[]> = new Map([
  ['database', DATABASE],
  ['pki', PKI],
  ['ssh', SSH],
]);
