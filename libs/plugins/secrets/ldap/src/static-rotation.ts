import { defineStaticPassword } from '@coffer/schedule';
import { letsIn, setPassword } from './account-password.ts';
import { configOf, newPassword } from './config.ts';
import type { Ldap } from './ldap.ts';
import { setOwnPassword } from './self-managed.ts';
import { staticRoles } from './static-role.ts';

const isSelfManaged = async ({ mount }: Ldap): Promise<boolean> => (await configOf(mount.view)).isSelfManaged === true;

/** The passwords of static roles. */
export const { rotation: staticRotation, password: staticPassword } = defineStaticPassword({
  records: staticRoles,
  event: { type: 'ldap/rotate', dataAt: 'static-cred/' },
  make: async ({ mount }: Ldap) => newPassword(mount, await configOf(mount.view)),
  change: async (ldap, role, { password, signal }) =>
    ((await isSelfManaged(ldap)) ? setOwnPassword : setPassword)(ldap, role, password, signal),
  isSet: async (ldap, role, { password, signal }) =>
    (await isSelfManaged(ldap))
      ? ldap.unbound(signal, (directory) => directory.letsIn(role.dn, password))
      : letsIn(ldap, role, password, signal),
  keep: ({ password: formerPassword }) => ({ formerPassword }),
});
