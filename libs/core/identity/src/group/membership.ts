import { createHash } from 'node:crypto';
import { idIn } from '@coffer/core-records';
import { mapInSlices } from '@coffer/kernel';
import { policyNames } from '@coffer/sdk';
import type { NamespacePolicies, NamespaceTree } from '@coffer/core-api';
import type { ParsedReader } from '../reader.ts';
import type { StoredEntity } from '../records.ts';
import { groupRegister, groupsById } from './groups.ts';
import type { StoredGroup } from './records.ts';
import { isCurrentMember } from './records.ts';
import { isMarkedGone } from '../gone.ts';

/** What an entity gets by its groups. */
export interface Membership {
  /** Groups that have the entity itself as a member. */
  readonly direct: readonly StoredGroup[];
  /** Those that have one of these groups as a member, and so on. */
  readonly inherited: readonly StoredGroup[];
  /** Of those in the entity's namespace, and of the entity itself; none where it has no groups. */
  readonly policies: readonly string[];
  /** Another one for other groups, and for the same ones once they changed. */
  readonly version: string;
}

export const NO_GROUPS: Membership = { direct: [], inherited: [], policies: [], version: '' };

/** The parents of groups, their parents, and so on. @param seen IDs to leave out; those that are read are added */
export async function groupsAbove(
  reader: ParsedReader,
  groups: readonly StoredGroup[],
  seen: Set<string>,
): Promise<StoredGroup[]> {
  const found: StoredGroup[] = [];
  for (let level = groups; level.length > 0;) {
    const above = level.flatMap(({ parentIds }) => parentIds ?? []).filter((id) => !seen.has(id));
    for (const id of above) seen.add(id);
    level = await groupsById(reader, [...new Set(above)]);
    found.push(...level);
  }
  return found;
}

/** Reads the groups of an entity and all above them, and no others. */
export async function membershipOf(
  reader: ParsedReader,
  entity: Pick<StoredEntity, 'groupIds' | 'aliasVersions' | 'policies' | 'namespaceId'>,
): Promise<Membership> {
  if (entity.groupIds.length === 0) return NO_GROUPS;
  let direct = (await groupsById(reader, entity.groupIds)).filter((group) => isCurrentMember(entity, group));
  // The aliases of a disabled mount are removed in the background.
  for (const accessor of new Set(direct.flatMap(({ alias }) => alias?.mountAccessor ?? [])))
    if (await isMarkedGone(reader, { what: 'mount', id: idIn(entity.namespaceId, accessor) }))
      direct = direct.filter(({ alias }) => alias?.mountAccessor !== accessor);
  const inherited = await groupsAbove(reader, direct, new Set(entity.groupIds));
  const all = [...direct, ...inherited];
  const own = all.filter(({ namespaceId }) => namespaceId === entity.namespaceId);
  return {
    direct,
    inherited,
    policies: policyNames([...entity.policies, ...own.flatMap(({ policies }) => policies ?? [])]),
    version: versionOf(all),
  };
}

const versionOf = (groups: readonly StoredGroup[]): string =>
  createHash('sha256')
    .update(JSON.stringify(groups.map(({ id, name, modifyIndex }) => [id, name, modifyIndex])))
    .digest('base64');

/**
 * The groups that the templates and claims of a namespace see: its own, and those of the entity's namespace. If the
 * namespace has a group with the name of one of the latter, that one goes by its ID.
 */
export async function membershipIn(
  reader: ParsedReader,
  whole: Membership,
  entity: Pick<StoredEntity, 'namespaceId'>,
  namespaceId: string,
): Promise<Membership> {
  const isLocal = (group: StoredGroup): boolean => group.namespaceId === namespaceId;
  if (whole.direct.every(isLocal) && whole.inherited.every(isLocal)) return whole;
  const visible = (groups: readonly StoredGroup[]): Promise<readonly StoredGroup[]> =>
    mapInSlices(
      groups.filter((group) => isLocal(group) || group.namespaceId === entity.namespaceId),
      async (group) => {
        const isShadowed = !isLocal(group) && (await groupRegister.idByName(reader, namespaceId, group.name));
        return isShadowed ? { ...group, name: group.id } : group;
      },
    );
  const [direct, inherited] = [await visible(whole.direct), await visible(whole.inherited)];
  return { ...whole, direct, inherited, version: versionOf([...direct, ...inherited]) };
}

/** The groups outside of the member's namespace, and their policies, by namespace. */
export async function descendantMemberships(
  namespaces: () => Pick<NamespaceTree, 'byId'>,
  { direct, inherited }: Membership,
  member: Pick<StoredEntity, 'namespaceId'>,
): Promise<readonly NamespacePolicies[]> {
  const found: NamespacePolicies[] = [];
  for (const [id, groups] of Map.groupBy([...direct, ...inherited], ({ namespaceId }) => namespaceId)) {
    const namespace = id === member.namespaceId ? undefined : await namespaces().byId(id);
    if (namespace)
      found.push({ namespace, groups, policies: policyNames(groups.flatMap(({ policies }) => policies ?? [])) });
  }
  return found.sort((a, b) => (a.namespace.path < b.namespace.path ? -1 : 1));
}
