/* The access keys that the mount uses, so that no rotation deletes the key of another mount. */
import { accessKeyId, accessKeyUse } from '@coffer/schedule';
import { formerConfigUser } from '@coffer/sdk';
import type { AccountUse, ExternalAccounts } from '@coffer/sdk';
import type { Aws } from './aws.ts';
import { root } from './root.ts';
import type { Root } from './root.ts';
import { retiredKeysOf, staticRoles } from './static-role.ts';

/** @param accessKeys those of the role's user */
export const staticRoleUse = (name: string, accessKeys: readonly string[]): AccountUse => ({
  path: `static-roles/${name}`,
  ids: accessKeys.map(accessKeyId),
  isRotated: true,
});

export const externalAccounts: ExternalAccounts<Aws> = {
  keys: [root.key, staticRoles.prefix],
  async useOf(view, key): Promise<AccountUse | undefined> {
    const name = staticRoles.nameOf(key);
    if (name === undefined) return accessKeyUse('config/root', await root.get(view));
    const role = await staticRoles.get(view, name);
    return role && staticRoleUse(name, [role.key.accessKey, ...(await retiredKeysOf(view, role.username)).slice(-1)]);
  },
  formerUser: formerConfigUser(root.key, (config: Root) => accessKeyUse('config/root', config)),
};
