import { passwordsOf, servedPasswordsOf } from '@coffer/schedule';
import type { RoleCredentials, RoleKind } from '@coffer/sdk';
import { roles } from './role.ts';
import { staticRoles } from './static-role.ts';

export const credentials: Required<RoleCredentials> = {
  folder: 'static-creds/',
  async values(view, name) {
    const role = await staticRoles.get(view, name);
    if (!role) return undefined;
    return role.credential.type === 'rsa_private_key' ? [role.privateKey ?? ''] : passwordsOf(role);
  },
  async servedPasswords(view, name) {
    const role = await staticRoles.get(view, name);
    // A role with a key pair may still store a password from before, which no rotation changes.
    return role?.credential.type === 'rsa_private_key' ? undefined : servedPasswordsOf(role);
  },
};

export const roleKinds: readonly RoleKind[] = [
  { records: roles, folder: 'roles/', usedBy: /^creds\// },
  { records: staticRoles, folder: 'static-roles/', usedBy: /^static-creds\//, credentials },
];
