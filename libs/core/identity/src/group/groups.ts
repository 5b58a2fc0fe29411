import { mapInSlices } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { Transaction } from '@coffer/storage';
import { AliasIndex } from '../alias-index.ts';
import type { ParsedReader } from '../reader.ts';
import { markGone } from '../gone.ts';
import { Register } from '../register.ts';
import { setSubgroup, subgroupIds } from './members.ts';
import { encodeGroup, groupKey, parseGroup } from './records.ts';
import type { StoredGroup } from './records.ts';

export const groupRegister = new Register('group');
export const groupAliases = new AliasIndex('group');

export function groupById(reader: ParsedReader, id: string): MaybePromise<StoredGroup | undefined> {
  return reader.getParsed(groupKey(id), parseGroup);
}

export async function groupsById(reader: ParsedReader, ids: readonly string[]): Promise<readonly StoredGroup[]> {
  const groups = await mapInSlices(ids, (id) => groupById(reader, id));
  return groups.filter((group) => group !== undefined);
}

async function byIndex(
  reader: ParsedReader,
  found: MaybePromise<string | undefined>,
): Promise<StoredGroup | undefined> {
  const id = await found;
  return id === undefined ? undefined : groupById(reader, id);
}

export function groupByName(
  reader: ParsedReader,
  namespaceId: string,
  name: string,
): MaybePromise<StoredGroup | undefined> {
  return byIndex(reader, groupRegister.idByName(reader, namespaceId, name));
}

/** The external group that logins of a mount know by this name, in any spelling. */
export async function groupByAlias(
  reader: ParsedReader,
  namespaceId: string,
  mountAccessor: string,
  name: string,
): Promise<StoredGroup | undefined> {
  const [id] = await groupAliases.ownersByName(reader, namespaceId, mountAccessor, name);
  return byIndex(reader, id);
}

export function groupByAliasId(
  reader: ParsedReader,
  namespaceId: string,
  aliasId: string,
): MaybePromise<StoredGroup | undefined> {
  return byIndex(reader, groupAliases.ownerOf(reader, namespaceId, aliasId));
}

/**
 * A group as a change finds it. Clients see a list that a change emptied as an empty one, and after the next change as
 * none.
 */
export function toBeChanged(group: StoredGroup): StoredGroup {
  const { policies, metadata, parentIds } = group;
  return {
    ...group,
    policies: policies && policies.length > 0 ? policies : null,
    metadata: metadata && Object.keys(metadata).length > 0 ? metadata : null,
    parentIds: parentIds && parentIds.length > 0 ? parentIds : null,
    emptied: false,
  };
}

/**
 * Writes a group with its indexes, and removes what of `before` is no longer true.
 *
 * @throws RequestError `bad-request` where another group has the name
 */
export async function putGroup(tx: Transaction, group: StoredGroup, before?: StoredGroup): Promise<void> {
  await groupRegister.enter(tx, group, before);
  await groupAliases.change(tx, group, aliasesOf(group), aliasesOf(before));
  tx.put(groupKey(group.id), encodeGroup({ ...group, modifyIndex: (before?.modifyIndex ?? 0) + 1 }));
}

/** Its members lose its policies at once, and are told apart from it later: they may be many. */
export async function deleteGroup(tx: Transaction, group: StoredGroup): Promise<void> {
  await groupRegister.strike(tx, group);
  await groupAliases.change(tx, group, [], aliasesOf(group));
  for (const parentId of group.parentIds ?? []) setSubgroup(tx, parentId, group.id, false);
  for (const id of await subgroupIds(tx, group.id)) {
    setSubgroup(tx, group.id, id, false);
    const subgroup = await groupById(tx, id);
    if (subgroup) await putGroup(tx, withoutParent(subgroup, group.id), subgroup);
  }
  tx.delete(groupKey(group.id));
  markGone(tx, { what: 'group', id: group.id });
}

export function withoutAlias(group: StoredGroup): StoredGroup {
  const { alias, ...rest } = toBeChanged(group);
  void alias;
  return rest;
}

export function withoutParent(group: StoredGroup, parentId: string): StoredGroup {
  const parentIds = (group.parentIds ?? []).filter((id) => id !== parentId);
  return { ...toBeChanged(group), parentIds };
}

const aliasesOf = (group: StoredGroup | undefined) => (group?.alias ? [group.alias] : []);
