import { isPlainName } from '@coffer/kernel';
import type { Transaction } from '@coffer/storage';
import { entityOfToken, putGroupIds } from '../entities.ts';
import { groupByAlias, groupById } from './groups.ts';
import { addMember, dropMember } from './members.ts';
import { isCurrentMember } from './records.ts';
import type { StoredGroup } from './records.ts';

/**
 * Makes an entity a member of the external groups that a login's source names, and of no other external group of that
 * mount. Names that no group has count for nothing, and neither do those that only look like a group's.
 */
export async function followLogin(
  tx: Transaction,
  entityId: string,
  mountAccessor: string,
  names: readonly string[] | undefined,
): Promise<void> {
  const entity = await entityOfToken(tx, entityId);
  if (!entity) return;
  const wanted = new Map<string, StoredGroup>();
  for (const name of names ?? []) {
    const group = await groupByAlias(tx, entity.namespaceId, mountAccessor, name);
    if (group && (isPlainName(name) || name === group.alias?.name)) wanted.set(group.id, group);
  }
  const granted = [...wanted.values()].filter((group) => !isCurrentMember(entity, group));
  // Stored groups may still have the members of an alias that was deleted, or moved to a mount where they never log in.
  const others = entity.aliases.map((alias) => alias.mountAccessor).filter((one) => !names || one !== mountAccessor);
  const stays = (group?: StoredGroup): boolean =>
    group?.type !== 'external' || others.includes(group.alias?.mountAccessor ?? '');
  const kept: string[] = [];
  for (const id of entity.groupIds) {
    if (wanted.delete(id) || stays(await groupById(tx, id))) kept.push(id);
    else await dropMember(tx, id, entity.id);
  }
  if (wanted.size + granted.length === 0 && kept.length === entity.groupIds.length) return;
  for (const id of wanted.keys()) await addMember(tx, id, entity.id);
  putGroupIds(tx, entity, [...kept, ...wanted.keys()], granted);
}
