import { ROOT_NAMESPACE, badRequest } from '@coffer/sdk';
import type { RequestContext, RequestError } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { coreContext, permits } from '@coffer/core-authorizer';
import { namespaceIdOf } from '@coffer/core-records';
import { checkMetadata, metadataAfter } from '../check-metadata.ts';
import { entityById, putGroupIds } from '../entities.ts';
import { transactionOf } from '../identity-paths.ts';
import { NAME_LENGTH_MAX } from '../identity-service.ts';
import type { IdentityService } from '../identity-service.ts';
import { firstSpellings, storedPolicies } from '../policy-spellings.ts';
import { refuseOwned } from '../scim/records.ts';
import type { ScimMark } from '../scim/records.ts';
import { groupById, groupByName, groupRegister, putGroup, toBeChanged } from './groups.ts';
import { memberIds, setMember, setSubgroup, subgroupIds } from './members.ts';
import type { StoredGroup } from './records.ts';
import type { Registered } from '../register.ts';
import { removeEntity, removeSubgroup } from './remove-member.ts';

/** What a request says of a group; undefined: it says nothing of that. */
export interface GroupChange {
  readonly type: string | undefined;
  readonly name: string | undefined;
  readonly policies: readonly string[] | undefined;
  readonly metadata: Readonly<Record<string, string>> | undefined;
  readonly member_entity_ids: readonly string[] | undefined;
  readonly member_group_ids: readonly string[] | undefined;
  /** Said by the directory that owns the group, and by nobody else. */
  readonly scim?: ScimMark;
}

/** Makes a group, or changes `before`, with its members. @throws RequestError `bad-request` */
export async function saveGroup(
  service: Pick<IdentityService, 'newGroup' | 'ancestorMembers'>,
  sent: GroupChange,
  before: StoredGroup | undefined,
  context: RequestContext,
): Promise<StoredGroup> {
  const tx = transactionOf(context);
  const start = before ? toBeChanged(before) : service.newGroup(context.request.namespace);
  const policies = sent.policies && storedPolicies(firstSpellings(sent.policies));
  const type = typeOf(sent.type, before);
  if ((sent.name ?? '').length > NAME_LENGTH_MAX) throw badRequest('the name of the group is too long');
  const holder = sent.name ? await groupByName(tx, start.namespaceId, sent.name) : undefined;
  if (holder && holder.id !== start.id) throw badRequest('group name is already in use');
  checkMetadata(sent.metadata);
  if (before && !sent.scim && (sent.member_entity_ids || (sent.name && sent.name !== before.name)))
    refuseOwned(before, 'the group');
  if (type === 'external') refuseMembers(sent, context);
  const [entityIds, groupIds] = [sent.member_entity_ids, sent.member_group_ids].map((ids) =>
    type === 'external' ? undefined : ids?.filter((id) => id !== ''),
  );
  // A directory manages only its own namespace.
  const mayJoin: MayJoin = async (member, memberOf) =>
    sent.scim
      ? member.namespaceId === start.namespaceId
      : service.ancestorMembers.mayJoin(tx, context.request.namespace, member, memberOf);
  const isShared = [entityIds, groupIds].some((ids) => ids?.some((id) => namespaceIdOf(id) !== start.namespaceId));
  const entities = entityIds && (await setEntities(tx, start.id, entityIds, mayJoin));
  if (entities && !sent.scim) warnOfReplacement(entities, start, context);
  if (groupIds) await setSubgroups(tx, start, groupIds, mayJoin);
  const group: StoredGroup = {
    ...start,
    type,
    name: sent.name ? sent.name : start.name,
    metadata: metadataAfter(start.metadata, sent.metadata, context),
    ...policies,
    ...(entities ? { memberCount: start.memberCount + entities.more, emptied: entities.count === 0 } : {}),
    ...(sent.scim ? { scim: sent.scim } : {}),
    ...(isShared ? { hadAncestorMembers: true } : {}),
    updatedMs: context.nowMs,
  };
  await putGroup(tx, group, before);
  return group;
}

/** A caller who adds some members and drops others may have taken the list for an addition. */
function warnOfReplacement(
  { added, more }: { added: number; more: number },
  group: StoredGroup,
  context: RequestContext,
): void {
  const { namespace } = context.request;
  const mayRead = (path: string): boolean => permits(coreContext(context), { namespace, path, operation: 'read' });
  if (added > 0 && added > more && [`identity/group/id/${group.id}`, `identity/group/name/${group.name}`].some(mayRead))
    context.warn(
      `member_entity_ids replaces all members, so this write added ${String(added)} and removed ` +
        `${String(added - more)}: to add a member, send the present IDs too, or use the web UI`,
    );
}

function typeOf(sent: string | undefined, before: StoredGroup | undefined): StoredGroup['type'] {
  const type = sent ? sent : (before?.type ?? 'internal');
  if (before && type !== before.type) throw badRequest('group type cannot be changed');
  if (type === 'internal' || type === 'external') return type;
  throw badRequest(`invalid group type "${type}"`);
}

/** Null passes, and leaves the members that logins brought. */
function refuseMembers(sent: GroupChange, { request }: RequestContext): void {
  if (sent.member_entity_ids && request.data.member_entity_ids !== null)
    throw badRequest("member entities can't be set manually for external groups");
  if (sent.member_group_ids && request.data.member_group_ids !== null)
    throw badRequest("member groups can't be set for external groups");
}

type MayJoin = (member: Registered, memberOf: readonly string[]) => Promise<boolean>;

/** By the ID alone, so that it does not reveal what another tenant has. */
function invalidMember(kind: string, id: string, groupId: string): RequestError {
  const isElsewhere = ![ROOT_NAMESPACE.id, namespaceIdOf(groupId)].includes(namespaceIdOf(id));
  const hint = isElsewhere ? ": a member must exist in the group's namespace or an ancestor" : '';
  return badRequest(`invalid ${kind} ID "${id}"${hint}`);
}

/** @returns how many members there are now, how many more than before, and how many are new */
async function setEntities(
  tx: Transaction,
  groupId: string,
  wantedIds: readonly string[],
  mayJoin: MayJoin,
): Promise<{ readonly count: number; readonly more: number; readonly added: number }> {
  const wanted = new Set(wantedIds);
  const present = new Set(await memberIds(tx, groupId));
  for (const id of wanted) {
    if (present.has(id)) continue;
    const entity = await entityById(tx, id);
    if (!entity || !(await mayJoin(entity, entity.groupIds))) throw invalidMember('entity', id, groupId);
    setMember(tx, groupId, id, true);
    putGroupIds(tx, entity, [...entity.groupIds, groupId]);
  }
  for (const id of present) if (!wanted.has(id)) await removeEntity(tx, groupId, id);
  return {
    count: wanted.size,
    more: wanted.size - present.size,
    added: [...wanted].filter((id) => !present.has(id)).length,
  };
}

async function setSubgroups(
  tx: Transaction,
  group: StoredGroup,
  wantedIds: readonly string[],
  mayJoin: MayJoin,
): Promise<void> {
  const wanted = new Set(wantedIds);
  const present = new Set(await subgroupIds(tx, group.id));
  for (const id of present) if (!wanted.has(id)) await removeSubgroup(tx, group.id, id);
  const above = await idsAbove(tx, group);
  for (const id of wanted) {
    if (present.has(id)) continue;
    if (id === group.id) throw badRequest(`member group ID "${id}" is same as the ID of the group`);
    if (above.has(id)) throw badRequest(`cyclic relationship detected for member group ID "${id}"`);
    const isThere = await groupRegister.has(tx, namespaceIdOf(id), id);
    const subgroup = isThere ? await groupById(tx, id) : undefined;
    if (!subgroup || !(await mayJoin(subgroup, subgroup.parentIds ?? [])))
      throw invalidMember('member group', id, group.id);
    setSubgroup(tx, group.id, id, true);
    const parentIds = [...(subgroup.parentIds ?? []), group.id];
    await putGroup(tx, { ...toBeChanged(subgroup), parentIds }, subgroup);
  }
}

/** Ids of all groups that a group is a part of: as its members they would close a circle. */
async function idsAbove(tx: Transaction, group: StoredGroup): Promise<ReadonlySet<string>> {
  const ids = new Set(group.parentIds);
  // A set may grow while it is walked.
  for (const id of ids) for (const above of (await groupById(tx, id))?.parentIds ?? []) ids.add(above);
  return ids;
}
