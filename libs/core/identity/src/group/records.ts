import { encodeJson, parseFrozen, placeOfId } from '@coffer/core-records';
import type { WithPolicies } from '../policy-spellings.ts';
import type { ScimMark } from '../scim/records.ts';
import type { StoredEntity } from '../records.ts';

/** The name by which a mount's logins know a group. Kept within its group. */
export interface StoredGroupAlias {
  readonly id: string;
  readonly mountAccessor: string;
  readonly name: string;
  readonly createdMs: number;
  readonly updatedMs: number;
}

/**
 * A group. Who is in it is told by keys of their own (`members.ts`), and each entity names its groups: a login that
 * joins one writes to no record that other logins write to.
 */
export interface StoredGroup extends WithPolicies {
  readonly id: string;
  readonly namespaceId: string;
  readonly name: string;
  /** Operators say who is in an internal group, logins who is in an external one. */
  readonly type: 'internal' | 'external';
  readonly metadata: Readonly<Record<string, string>> | null;
  /** Groups that have this one as a member: its members have their policies, too. */
  readonly parentIds: readonly string[] | null;
  /** It has had a member of an ancestor namespace. */
  readonly hadAncestorMembers?: true;
  /** Of external groups only. */
  readonly alias?: StoredGroupAlias;
  /** Counts the alias changes that have ended all memberships. */
  readonly aliasVersion?: number;
  /** Of those that a directory brought. */
  readonly scim?: ScimMark;
  /** Members by the word of operators. Logins and deletions are counted apart. */
  readonly memberCount: number;
  /** The last change left nobody in the group: clients see an empty list then, and no list before the first member. */
  readonly emptied?: boolean;
  /** Counts the changes of this record; part of cache keys. */
  readonly modifyIndex: number;
  readonly createdMs: number;
  readonly updatedMs: number;
}

/** All that policies of entities can depend on, besides the entities themselves. */
export const GROUP_RECORDS = 'sys/identity/group/';
export const groupKey = (id: string): string => placeOfId(id) + GROUP_RECORDS + id;

export const encodeGroup = (group: StoredGroup): Uint8Array => encodeJson(group);
export const parseGroup = (bytes: Uint8Array): StoredGroup => parseFrozen(bytes) as StoredGroup;

/** For a group in `groupIds`: whether its alias is still the one by which the entity joined. */
export const isCurrentMember = (entity: Pick<StoredEntity, 'aliasVersions'>, group: StoredGroup): boolean =>
  entity.aliasVersions?.[group.id] === group.aliasVersion;
