/* A restore keeps a replaced role ID. */
import { keepPresent, putMerged } from '@coffer/sdk';
import type { DifferingRecord, KeptObject, KeptViews } from '@coffer/sdk';
import { roleIds, roles } from './role.ts';
import type { Role } from './role.ts';

/** Returns a role of the snapshot with its present role ID, unless it has been deleted since. */
async function withPresentId({ replaced, surviving }: KeptViews, name: string): Promise<Role | undefined> {
  const present = await roles.get(replaced, name);
  const saved = await roles.get(surviving, name);
  if (!present || saved?.secretIdSalt !== present.secretIdSalt) return undefined;
  return { ...saved, roleId: present.roleId, hasReplacedRoleId: present.hasReplacedRoleId };
}

/** The keeper of a role. */
export async function keepRoleId(record: DifferingRecord): Promise<KeptObject | undefined> {
  const merged = await withPresentId(record, record.name);
  const isKept = merged !== undefined && (await putMerged(record, merged));
  return isKept ? { type: 'role-id', name: record.name } : undefined;
}

/** The keeper of the index. A newer role does not take the ID of one that comes back. */
export async function keepRoleIdOwner(record: DifferingRecord): Promise<void> {
  const owner = await roleIds.get(record.replaced, record.name);
  if (owner !== undefined && (await withPresentId(record, owner))) await keepPresent(record);
}
