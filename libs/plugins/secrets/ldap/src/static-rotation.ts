import { defineStaticPassword } from '@coffer/schedule';
import { letsIn, setPassword } from './account-password.ts';
import { configOf, newPassword } from './config.ts';
import type { Ldap } from './ldap.ts';
import { staticRoles } from './static-role.ts';

/** The passwords of static roles. */
export const { rotation: staticRotation, password: staticPassword } = defineStaticPassword({
  records: staticRoles,
  event: { type: 'ldap/rotate', dataAt: 'static-cred/' },
  make: async ({ mount }: Ldap) => newPassword(mount, await configOf(mount.view)),
  change: (ldap, role, { password, signal }) => setPassword(ldap, role, password, signal),
  isSet: (ldap, role, { password, signal }) => letsIn(ldap, role, password, signal),
  keep: ({ password: formerPassword }) => ({ formerPassword }),
});
