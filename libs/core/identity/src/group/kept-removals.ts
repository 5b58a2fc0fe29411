/* A restore keeps a removed member removed. One that went with its entity or with either group comes back with it. */
import type { RestoreContext } from '@coffer/core-api';
import type { DifferingRecord, KeptObject } from '@coffer/sdk';
import { entityById, entityOfToken, putGroupIds } from '../entities.ts';
import { groupById, withoutParent } from './groups.ts';
import { dropMember, setSubgroup } from './members.ts';
import { encodeGroup, groupKey } from './records.ts';

const MAY_BE_REMOVED = 'members that a group has only in the snapshot may have been removed since';

const removedMember = (groupName: string, memberName: string): KeptObject => ({
  type: 'removed-member',
  name: `${groupName}: ${memberName}`,
});

/** The keeper of the record that makes an entity a member. */
export async function keepEntityRemoval(record: DifferingRecord, restore: RestoreContext): Promise<KeptObject | void> {
  const { name, replaced, surviving, isDescendant } = record;
  const [groupId = '', entityId = ''] = name.split('/');
  // A merge passes the memberships on to the entity that remains.
  const present = await entityOfToken(replaced, entityId);
  if (!present || present.groupIds.includes(groupId) || !(await groupById(replaced, groupId))) return;
  const group = await groupById(surviving, groupId);
  const saved = await entityById(surviving, entityId);
  if (!group || !saved?.groupIds.includes(groupId)) return;
  if (!isDescendant) return restore.addUnknown(MAY_BE_REMOVED);
  await dropMember(surviving, groupId, entityId);
  const groupIds = saved.groupIds.filter((id) => id !== groupId);
  putGroupIds(surviving, saved, groupIds);
  return removedMember(group.name, saved.name);
}

/** The keeper of the record that makes a group a member of another. */
export async function keepGroupRemoval(record: DifferingRecord, restore: RestoreContext): Promise<KeptObject | void> {
  const { name, replaced, surviving, isDescendant } = record;
  const [groupId = '', subgroupId = ''] = name.split('/');
  const present = await groupById(replaced, subgroupId);
  if (!present || present.parentIds?.includes(groupId) || !(await groupById(replaced, groupId))) return;
  const group = await groupById(surviving, groupId);
  const saved = await groupById(surviving, subgroupId);
  if (!group || !saved?.parentIds?.includes(groupId)) return;
  if (!isDescendant) return restore.addUnknown(MAY_BE_REMOVED);
  setSubgroup(surviving, groupId, subgroupId, false);
  const changed = { ...withoutParent(saved, groupId), modifyIndex: saved.modifyIndex + 1 };
  surviving.put(groupKey(subgroupId), encodeGroup(changed));
  return removedMember(group.name, saved.name);
}
