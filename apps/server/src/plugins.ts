import { CERT_CONDITIONS } from '@coffer/auth-cert/conditions';
import { DATABASE_CONDITIONS } from '@coffer/engine-database/conditions';
import { PKI_CONDITIONS } from '@coffer/engine-pki/conditions';
import { mountTypeNames } from '@coffer/kernel';
import type { ListedPlugin } from '@coffer/sdk-nest';

/**
 * All secrets engines, auth methods, audit devices and sync destinations of this program: the one list that the
 * registry is filled from. Their code is loaded at first use. A module of another package is added in the same way.
 */
export const PLUGINS: ListedPlugin[] = [
  {
    kind: 'secret',
    names: mountTypeNames('secret', 'kv'),
    impliedOptions: { 'kv-v1': { version: '1' }, 'kv-v2': { version: '2' } },
    alwaysBuiltIn: true,
    load: async () => (await import('@coffer/engine-kv')).KvModule,
  },
  {
    kind: 'secret',
    names: ['cubbyhole'],
    singleton: { description: 'per-token private secret storage', ownedByTokens: true },
    load: async () => (await import('@coffer/engine-cubbyhole')).CubbyholeModule,
  },
  { kind: 'auth', names: ['userpass'], load: async () => (await import('@coffer/auth-userpass')).UserpassModule },
  { kind: 'auth', names: ['approle'], load: async () => (await import('@coffer/auth-approle')).AppRoleModule },
  { kind: 'auth', names: ['jwt'], load: async () => (await import('@coffer/auth-jwt')).JwtAuthModule },
  { kind: 'auth', names: ['oidc'], load: async () => (await import('@coffer/auth-jwt')).JwtAuthModule },
  { kind: 'audit', names: ['file'], load: async () => (await import('@coffer/audit-file')).FileAuditModule },
  { kind: 'audit', names: ['socket'], load: async () => (await import('@coffer/audit-socket')).SocketAuditModule },
  { kind: 'audit', names: ['syslog'], load: async () => (await import('@coffer/audit-syslog')).SyslogAuditModule },
  {
    kind: 'secret',
    names: ['database'],
    databases: [
      'influxdb-database-plugin',
      'mongodb-database-plugin',
      'mssql-database-plugin',
      'mysql-aurora-database-plugin',
      'mysql-database-plugin',
      'mysql-legacy-database-plugin',
      'mysql-rds-database-plugin',
      'postgresql-database-plugin',
      'redis-database-plugin',
      'valkey-database-plugin',
    ],
    conditions: DATABASE_CONDITIONS,
    load: async () => (await import('@coffer/engine-database')).DatabaseModule,
  },
  { kind: 'secret', names: ['aws'], load: async () => (await import('@coffer/engine-aws')).AwsModule },
  { kind: 'secret', names: ['azure'], load: async () => (await import('@coffer/engine-azure')).AzureModule },
  { kind: 'secret', names: ['totp'], load: async () => (await import('@coffer/engine-totp')).TotpModule },
  { kind: 'secret', names: ['ssh'], load: async () => (await import('@coffer/engine-ssh')).SshModule },
  { kind: 'auth', names: ['ldap'], load: async () => (await import('@coffer/auth-ldap')).LdapAuthModule },
  { kind: 'auth', names: ['radius'], load: async () => (await import('@coffer/auth-radius')).RadiusAuthModule },
  {
    kind: 'auth',
    names: ['kubernetes'],
    load: async () => (await import('@coffer/auth-kubernetes')).KubernetesAuthModule,
  },
  {
    kind: 'auth',
    names: ['cert'],
    conditions: CERT_CONDITIONS,
    load: async () => (await import('@coffer/auth-cert')).CertAuthModule,
  },
  { kind: 'secret', names: ['transit'], load: async () => (await import('@coffer/engine-transit')).TransitModule },
  {
    kind: 'secret',
    names: ['pki'],
    conditions: PKI_CONDITIONS,
    load: async () => (await import('@coffer/engine-pki')).PkiModule,
  },
  {
    kind: 'secret',
    names: ['kubernetes'],
    load: async () => (await import('@coffer/engine-kubernetes')).KubernetesModule,
  },
  {
    kind: 'secret',
    names: mountTypeNames('secret', 'ldap'),
    load: async () => (await import('@coffer/engine-ldap')).LdapModule,
  },
  {
    kind: 'auth',
    names: mountTypeNames('auth', 'aws'),
    load: async () => (await import('@coffer/auth-aws')).AwsAuthModule,
  },
  { kind: 'auth', names: ['azure'], load: async () => (await import('@coffer/auth-azure')).AzureAuthModule },
  { kind: 'auth', names: ['gcp'], load: async () => (await import('@coffer/auth-gcp')).GcpAuthModule },
  { kind: 'auth', names: ['passkey'], load: async () => (await import('@coffer/auth-passkey')).PasskeyAuthModule },
  { kind: 'secret', names: ['rabbitmq'], load: async () => (await import('@coffer/engine-rabbitmq')).RabbitmqModule },
  { kind: 'secret', names: ['gcp'], load: async () => (await import('@coffer/engine-gcp')).GcpModule },
  { kind: 'secret', names: ['consul'], load: async () => (await import('@coffer/engine-consul')).ConsulModule },
  { kind: 'secret', names: ['nomad'], load: async () => (await import('@coffer/engine-nomad')).NomadModule },
  { kind: 'auth', names: ['github'], load: async () => (await import('@coffer/auth-github')).GithubAuthModule },
  { kind: 'auth', names: ['okta'], load: async () => (await import('@coffer/auth-okta')).OktaAuthModule },
  { kind: 'auth', names: ['spiffe'], load: async () => (await import('@coffer/auth-spiffe')).SpiffeAuthModule },
  { kind: 'auth', names: ['scep'], load: async () => (await import('@coffer/auth-scep')).ScepAuthModule },
  { kind: 'auth', names: ['kerberos'], load: async () => (await import('@coffer/auth-kerberos')).KerberosAuthModule },
  { kind: 'secret', names: ['spiffe'], load: async () => (await import('@coffer/engine-spiffe')).SpiffeModule },
  { kind: 'secret', names: ['acme'], load: async () => (await import('@coffer/engine-acme')).AcmeModule },
  { kind: 'sync', names: ['aws-sm'], load: async () => (await import('@coffer/sync-aws-sm')).AwsSyncModule },
  { kind: 'sync', names: ['azure-kv'], load: async () => (await import('@coffer/sync-azure-kv')).AzureSyncModule },
  { kind: 'sync', names: ['gcp-sm'], load: async () => (await import('@coffer/sync-gcp-sm')).GoogleSyncModule },
  { kind: 'sync', names: ['gh'], load: async () => (await import('@coffer/sync-gh')).GithubSyncModule },
];
