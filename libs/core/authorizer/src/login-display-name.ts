import type { LoginMount } from '@coffer/core-api';

/**
 * `team/ldap/` and `ann` make `team-ldap-ann`; in the namespace `ops/`, `ops-auth-team-ldap-ann`, as Vault has it.
 */
export function loginDisplayName({ path, namespace }: Pick<LoginMount, 'path' | 'namespace'>, name: string): string {
  const whole = namespace.path === '' ? path : `${namespace.path}auth/${path}`;
  const mount = whole.replace(/\/$/, '').replaceAll('/', '-');
  return name === '' ? mount : `${mount}-${name}`;
}
