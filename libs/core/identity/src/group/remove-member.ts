import type { Transaction } from '@coffer/storage';
import { entityById, putGroupIds } from '../entities.ts';
import { groupById, putGroup, withoutParent } from './groups.ts';
import { setMember, setSubgroup } from './members.ts';

/** Takes an entity out of a group. The caller updates the group's count. */
export async function removeEntity(tx: Transaction, groupId: string, id: string): Promise<void> {
  setMember(tx, groupId, id, false);
  const entity = await entityById(tx, id);
  if (!entity) return;
  const groupIds = entity.groupIds.filter((other) => other !== groupId);
  putGroupIds(tx, entity, groupIds);
}

/** Takes a group out of another. */
export async function removeSubgroup(tx: Transaction, groupId: string, id: string): Promise<void> {
  const subgroup = await groupById(tx, id);
  if (!subgroup) return;
  setSubgroup(tx, groupId, id, false);
  await putGroup(tx, withoutParent(subgroup, groupId), subgroup);
}
