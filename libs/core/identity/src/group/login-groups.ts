import { isPlainName } from '@coffer/kernel';
import type { Transaction } from '@coffer/storage';
import { entityOfToken, putGroupIds } from '../entities.ts';
import { groupByAlias, groupById } from './groups.ts';
import { addMember, dropMember } from './members.ts';
import type { StoredGroup } from './records.ts';

/**
 * Makes an entity a member of the external groups that a login's source names, and of no other external group of that
 * mount. Names that no group has count for nothing, and neither do those that only look like a group's.
 */
export async function followLogin(
  tx: Transaction,
  entityId: string,
  mountAccessor: string,
  names: readonly string[],
): Promise<void> {
  const entity = await entityOfToken(tx, entityId);
  if (!entity) return;
  const wanted = new Set<string>();
  for (const name of names) {
    const group = await groupByAlias(tx, entity.namespaceId, mountAccessor, name);
    if (group && (isPlainName(name) || name === group.alias?.name)) wanted.add(group.id);
  }
  const kept: string[] = [];
  for (const id of entity.groupIds) {
    if (wanted.delete(id) || !followsLogins(await groupById(tx, id), mountAccessor)) kept.push(id);
    else await dropMember(tx, id, entity.id);
  }
  if (wanted.size === 0 && kept.length === entity.groupIds.length) return;
  for (const id of wanted) await addMember(tx, id, entity.id);
  putGroupIds(tx, entity, [...kept, ...wanted]);
}

/** An external group without an alias has lost its source: nobody else would ever take its members out. */
function followsLogins(group: StoredGroup | undefined, mountAccessor: string): boolean {
  return group?.type === 'external' && (group.alias?.mountAccessor ?? mountAccessor) === mountAccessor;
}
