/* A restore keeps a replaced role ID. */
import { keepCredential, keepPresent } from '@coffer/sdk';
import type { DifferingRecord, RecordKeeper } from '@coffer/sdk';
import { roleIds, roles } from './role.ts';
import type { Role } from './role.ts';

/** A role that was deleted and created again has another salt. */
const isSameRole = (present: Role, saved: Role | undefined): boolean => present.secretIdSalt === saved?.secretIdSalt;

/** The keeper of a role. */
export const keepRoleId: RecordKeeper = keepCredential('role-id', roles, (present, saved) => {
  const { roleId, hasReplacedRoleId } = present;
  return isSameRole(present, saved) ? { roleId, hasReplacedRoleId } : undefined;
});

/** The keeper of the index. A newer role does not take the ID of one that comes back. */
export async function keepRoleIdOwner(record: DifferingRecord): Promise<void> {
  const { name, replaced, surviving } = record;
  const owner = await roleIds.get(replaced, name);
  if (owner === undefined) return;
  const present = await roles.get(replaced, owner);
  if (present && isSameRole(present, await roles.get(surviving, owner))) await keepPresent(record);
}
