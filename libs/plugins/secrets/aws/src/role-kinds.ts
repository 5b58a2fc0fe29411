import type { RoleCredentials, RoleKind } from '@coffer/sdk';
import { roles } from './role.ts';
import { staticRoles } from './static-role.ts';

const credentials: RoleCredentials = {
  folder: 'static-creds/',
  async values(view, name) {
    const role = await staticRoles.get(view, name);
    return role && [role.key.accessKey, role.key.secretKey];
  },
};

export const roleKinds: readonly RoleKind[] = [
  { records: roles, folder: 'roles/', usedBy: /^(creds|sts)\// },
  { records: staticRoles, folder: 'static-roles/', usedBy: /^static-creds\//, credentials },
];
