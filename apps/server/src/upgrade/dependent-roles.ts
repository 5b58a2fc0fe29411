import type { JsonObject } from '@coffer/sdk';
import type { DependentObject } from './dependent-object.ts';

/** The engines whose objects are checked. */
// eslint-disable-next-line tidy/engine-name -- an API client, also of older servers, has no traits to ask for
export const MOUNT_TYPES = { ssh: 'ssh', pki: 'pki' } as const;

type RoleCheck = (name: string, role: JsonObject) => DependentObject | undefined;

const checkSshRole: RoleCheck = (name, role) => {
  const anyUser = role.allow_user_certificates && role.allowed_users === '*' && !role.default_user;
  const anyHost = role.allow_host_certificates && role.allowed_domains === '*';
  if (role.allow_empty_principals || !(anyUser || anyHost)) return undefined;
  return {
    type: 'ssh role',
    name,
    rule: 'ssh-principals',
    change: 'Rejects requests without valid_principals',
    remedy: 'Send valid_principals, or write the role again with allow_empty_principals=true',
  };
};

const checkPkiRole: RoleCheck = (name, role) => {
  if (!role.allow_wildcard_certificates || !(role.allow_any_name || role.allow_subdomains || role.allow_glob_domains))
    return undefined;
  return {
    type: 'pki role',
    name,
    rule: 'pki-names',
    change: 'Also allows partial wildcards, such as web*.example.com',
    remedy: 'Patch the role with allow_wildcard_certificates=false, unless it must issue wildcards',
  };
};

/** By mount type. Each gets the response to a read of `roles/:name`. */
export const ROLE_CHECKS: ReadonlyMap<string, RoleCheck> = new Map([
  [MOUNT_TYPES.ssh, checkSshRole],
  [MOUNT_TYPES.pki, checkPkiRole],
]);
