import type { Transaction } from '@coffer/storage';
import { entityById } from '../entities.ts';
import { markGone } from '../gone.ts';
import { putGroup, withoutAlias } from './groups.ts';
import { dropMember, memberIds } from './members.ts';
import { isCurrentMember } from './records.ts';
import type { StoredGroup } from './records.ts';
import { removeEntity } from './remove-member.ts';

const PAGE = 128;

/**
 * Ends the memberships of a group whose alias changes. Members may be too many for one transaction, so a new version
 * voids them, and `Sweeper` removes them.
 *
 * @returns the group, which the caller stores
 */
export function withoutMembers(tx: Transaction, group: StoredGroup): StoredGroup {
  markGone(tx, { what: 'group', id: group.id });
  return { ...group, aliasVersion: (group.aliasVersion ?? 0) + 1 };
}

export async function removeAlias(tx: Transaction, group: StoredGroup): Promise<void> {
  await putGroup(tx, withoutMembers(tx, withoutAlias(group)), group);
}

/** Removes a page of the members that an earlier alias has granted. @returns whether there were any */
export async function dropFormerMembers(tx: Transaction, group: StoredGroup): Promise<boolean> {
  let hasDropped = false;
  for (let ids = await memberIds(tx, group.id, PAGE); ids.length > 0;) {
    for (const id of ids) {
      const entity = await entityById(tx, id);
      if (entity && isCurrentMember(entity, group)) continue;
      await dropMember(tx, group.id, id);
      await removeEntity(tx, group.id, id);
      hasDropped = true;
    }
    ids = hasDropped ? [] : await memberIds(tx, group.id, PAGE, ids.at(-1));
  }
  return hasDropped;
}
