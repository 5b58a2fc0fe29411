import { placeOfId } from '@coffer/core-records';
import { EMPTY } from '@coffer/core-scheduler';
import type { MaybePromise } from '@coffer/kernel';
import type { Transaction } from '@coffer/storage';
import { addToTally, readTally } from '../tally.ts';
import type { IndexReader, RecordWriter } from '../reader.ts';

const membersOf = (groupId: string): string => `${placeOfId(groupId)}sys/identity/member/${groupId}/`;
const subgroupsOf = (groupId: string): string => `${placeOfId(groupId)}sys/identity/subgroup/${groupId}/`;
/** Members more, and changes, since operators said who is in the group. */
const tallyOf = (groupId: string): string => `${placeOfId(groupId)}sys/identity/member-count/${groupId}/`;

/** What logins and deletions changed about who is in a group; its record does not tell. */
export interface MemberChanges {
  readonly more: number;
  readonly count: number;
}

/** Ids of entities, in their order. */
export function memberIds(
  reader: IndexReader,
  groupId: string,
  limit?: number,
  after?: string,
): MaybePromise<readonly string[]> {
  return reader.list(membersOf(groupId), limit === undefined ? {} : { limit, ...(after && { after }) });
}

/** An operator's word: the group's own record counts it. */
export function setMember(tx: RecordWriter, groupId: string, entityId: string, isMember: boolean): void {
  if (isMember) tx.put(membersOf(groupId) + entityId, EMPTY);
  else tx.delete(membersOf(groupId) + entityId);
}

/** A login's word. */
export async function addMember(tx: Transaction, groupId: string, entityId: string): Promise<void> {
  setMember(tx, groupId, entityId, true);
  await addToTally(tx, tallyOf(groupId), entityId, [1, 1]);
}

/** A login's word, or the entity is gone. */
export async function dropMember(tx: RecordWriter, groupId: string, entityId: string): Promise<void> {
  setMember(tx, groupId, entityId, false);
  await addToTally(tx, tallyOf(groupId), entityId, [-1, 1]);
}

export async function memberChanges(reader: IndexReader, groupId: string): Promise<MemberChanges> {
  const [more = 0, count = 0] = await readTally(reader, tallyOf(groupId));
  return { more, count };
}

/** Of a group that is gone and has no members any more. */
export async function forgetMemberChanges(tx: Transaction, groupId: string): Promise<void> {
  const prefix = tallyOf(groupId);
  for (const key of await tx.keys({ from: prefix, to: `${prefix}~` })) tx.delete(key);
}

/** Ids of the groups that are members of a group, in their order. */
export function subgroupIds(reader: IndexReader, groupId: string): MaybePromise<readonly string[]> {
  return reader.list(subgroupsOf(groupId));
}

export function setSubgroup(tx: RecordWriter, groupId: string, subgroupId: string, isMember: boolean): void {
  if (isMember) tx.put(subgroupsOf(groupId) + subgroupId, EMPTY);
  else tx.delete(subgroupsOf(groupId) + subgroupId);
}
