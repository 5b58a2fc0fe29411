import type { JsonObject } from '@coffer/sdk';
import { objectsWhere, textsOf } from './change.ts';
import type { Change } from './change.ts';
import { INVALID_OIDS } from './pki-oids.ts';
import { rolesWithUnknownUsages } from './pki-usages.ts';
import { REVOKED_ISSUERS } from './revoked-issuers.ts';
import { faultyDatabaseRoles } from './database-roles.ts';

const PKI_ROLES = { mounts: 'engines', type: 'pki', path: 'roles/' } as const;
const SSH_ROLES = { mounts: 'engines', type: 'ssh', path: 'roles/' } as const;
const PLUGINS_WITH_SESSIONS = /^(postgresql|mysql(-aurora|-legacy|-rds)?)-database-plugin$/;

const entriesOf = (map: unknown): readonly (readonly [string, unknown])[] => Object.entries(map ?? {});

/** Returns the names as a `Finding.detail`, or false if there are none. */
const detailOf = (names: readonly string[]): string | false => names.length > 0 && names.join(', ');

function allowsLateNotAfter(role: JsonObject): boolean {
  const isBounded = role.not_after_bound === 'ttl-limited' || role.not_after_bound === 'forbid';
  return !role.not_after && !isBounded;
}

function fixedCriticalOptions(role: JsonObject): string | false {
  return detailOf(entriesOf(role.default_critical_options).map(([name]) => name));
}

function templatedExtensions(role: JsonObject): string | false {
  if (role.allowed_extensions !== '*' || role.default_extensions_template !== true) return false;
  const templated = entriesOf(role.default_extensions).filter(([, value]) => String(value).includes('{{'));
  return detailOf(templated.map(([name]) => name));
}

function isVerbatimBesideRoles(acme: JsonObject): boolean {
  const isVerbatim = acme.enabled === true && acme.default_directory_policy === 'sign-verbatim';
  return isVerbatim && !textsOf(acme.allowed_roles).includes('*');
}

function bindsOnlyInNamespaces(role: JsonObject): boolean {
  const createsBinding = role.kubernetes_role_type === 'ClusterRole' && !role.service_account_name;
  return createsBinding && !textsOf(role.allowed_kubernetes_namespaces).includes('*');
}

export const ENGINE_CHANGES: readonly Change[] = [
  {
    code: 'database-sessions',
    needsAction: false,
    change: "A user's open sessions end when its lease is revoked, and an hour after it expires",
    remedy: "Let the connection's user end sessions, or set terminate_sessions=false afterwards",
    find: objectsWhere({ mounts: 'engines', type: 'database', path: 'config/' }, (connection) =>
      PLUGINS_WITH_SESSIONS.test(String(connection.plugin_name)),
    ),
  },
  {
    code: 'database-statements',
    needsAction: true,
    change: 'A role issues or rotates nothing if its statements do not set the name and credential that Coffer returns',
    remedy: 'Correct the statements. Then revoke the leases of the role, or rotate it, and check the existing users',
    find: faultyDatabaseRoles,
  },
  {
    code: 'pki-not-after',
    needsAction: false,
    change: "A request is rejected if its not_after lies beyond the role's max_ttl, or else the mount's",
    remedy: 'Raise max_ttl, or patch the role with not_after_bound=permit afterwards',
    find: objectsWhere(PKI_ROLES, allowsLateNotAfter),
  },
  {
    code: 'pki-verbatim-not-after',
    needsAction: false,
    change: "The role's not_after also ends the certificates that sign-verbatim signs with it",
    remedy: 'For later dates, use a role without not_after',
    find: objectsWhere(PKI_ROLES, (role) => Boolean(role.not_after)),
  },
  {
    code: 'pki-unknown-usages',
    needsAction: true,
    change: 'The role issues no certificates, because this field has only unknown names, and so restricts nothing',
    remedy: 'Correct the names, or empty the field to allow every usage. Then replace the certificates of the role',
    find: rolesWithUnknownUsages,
  },
  INVALID_OIDS,
  REVOKED_ISSUERS,
  {
    code: 'acme-default-directory',
    needsAction: true,
    change: 'The ACME directories without a role are rejected, because sign-verbatim would bypass allowed_roles',
    remedy: 'Set default_directory_policy to role:NAME or forbid, or allowed_roles to *',
    find: objectsWhere({ mounts: 'engines', type: 'pki', path: 'config/acme' }, isVerbatimBesideRoles),
  },
  {
    code: 'cluster-role-binding',
    needsAction: false,
    change: 'A request with cluster_role_binding=true is rejected, because the role is limited to some namespaces',
    remedy: 'If clients may bind it in the whole cluster, add * to allowed_kubernetes_namespaces',
    find: objectsWhere({ mounts: 'engines', type: 'kubernetes', path: 'roles/' }, bindsOnlyInNamespaces),
  },
  {
    code: 'ssh-critical-options',
    needsAction: false,
    change: "A request's critical_options are added to these defaults, and replace only those that the role allows",
    remedy: 'Name in allowed_critical_options the defaults that clients may replace, or use a second role',
    find: objectsWhere(SSH_ROLES, fixedCriticalOptions),
  },
  {
    code: 'ssh-templated-extensions',
    needsAction: false,
    change: 'A request cannot give these templated extensions another value',
    remedy: 'If clients may choose them, list them by name in allowed_extensions',
    find: objectsWhere(SSH_ROLES, templatedExtensions),
  },
];
