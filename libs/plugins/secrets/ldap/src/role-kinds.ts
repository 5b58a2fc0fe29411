import { passwordsOf, servedPasswordsOf } from '@coffer/schedule';
import type { RoleCredentials, RoleKind } from '@coffer/sdk';
import { libraries } from './library.ts';
import { roles } from './role.ts';
import { staticRoles } from './static-role.ts';

const credentials: RoleCredentials = {
  folder: 'static-cred/',
  async values(view, name) {
    const role = await staticRoles.get(view, name);
    return role && passwordsOf(role);
  },
  async servedPasswords(view, name) {
    // The paths of static roles ignore the case of a name.
    return servedPasswordsOf(await staticRoles.get(view, name.toLowerCase()));
  },
};

export const roleKinds: readonly RoleKind[] = [
  { records: roles, folder: 'role/', usedBy: /^creds\// },
  { records: staticRoles, folder: 'static-role/', usedBy: /^static-cred\//, credentials },
  { records: libraries, folder: 'library/', usedBy: /\/check-out$/ },
];
