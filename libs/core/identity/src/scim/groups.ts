import { mapInSlices } from '@coffer/kernel';
import type { RequestContext } from '@coffer/sdk';
import { groupByName } from '../group/groups.ts';
import { memberIds } from '../group/members.ts';
import type { StoredGroup } from '../group/records.ts';
import { saveGroup } from '../group/save-group.ts';
import { transactionOf } from '../identity-paths.ts';
import type { IdentityPathDeps } from '../identity-paths.ts';
import type { IndexReader } from '../reader.ts';
import { GROUP, selected } from './attributes.ts';
import type { Resource, Wanted } from './attributes.ts';
import { locationOf, metaOf } from './directory.ts';
import { textOf, textsIn } from './patches.ts';
import type { Patch } from './patches.ts';
import { scimGroups, scimUsers } from './records.ts';
import type { ScimClient } from './records.ts';
import { ScimFault, invalidValue } from './scim-answer.ts';

/** What a directory says of a group. */
export interface GroupValues {
  readonly displayName: string;
  readonly externalId: string | undefined;
  /** Ids of its users in the group. */
  readonly members: Set<string>;
}

/** Operators may have put others into the group: the directory sees and changes its own users alone. */
async function membersOf(
  reader: IndexReader,
  clientId: string,
  groupId: string,
): Promise<{ readonly own: readonly string[]; readonly others: readonly string[] }> {
  const ids = await memberIds(reader, groupId);
  const isOwn = await mapInSlices(ids, (id) => scimUsers.has(reader, clientId, id));
  return { own: ids.filter((_, at) => isOwn[at]), others: ids.filter((_, at) => !isOwn[at]) };
}

export async function valuesOf(reader: IndexReader, clientId: string, group: StoredGroup): Promise<GroupValues> {
  const { own } = await membersOf(reader, clientId, group.id);
  return { displayName: group.name, externalId: group.scim?.externalId, members: new Set(own) };
}

/** Changes the members in place: a copy for each of many changes would take minutes. @throws ScimFault */
export function patchedGroup(values: GroupValues, patch: Patch): GroupValues {
  const isRemoved = patch.operation === 'remove';
  switch (patch.attribute) {
    case 'displayname':
      if (isRemoved) throw new ScimFault(400, 'displayName cannot be removed', 'mutability');
      return { ...values, displayName: textOf(patch) };
    case 'externalid':
      return { ...values, externalId: isRemoved ? undefined : textOf(patch) };
    case 'members':
      return { ...values, members: patchedMembers(values.members, patch) };
    default:
      return values;
  }
}

function patchedMembers(members: Set<string>, { operation, memberId, value }: Patch): Set<string> {
  if (operation === 'remove') {
    // Entra names those that leave in the value, others in the path. Without either it is all of them.
    if (memberId === undefined && value === undefined) return new Set();
    for (const id of memberId === undefined ? textsIn('members', value, 'value') : [memberId]) members.delete(id);
    return members;
  }
  const sent = textsIn('members', Array.isArray(value) ? value : [value], 'value');
  if (operation === 'replace') return new Set(sent);
  for (const id of sent) members.add(id);
  return members;
}

/** Makes a group, or changes `before`. @throws ScimFault; RequestError `bad-request` */
export async function saveDirectoryGroup(
  deps: IdentityPathDeps,
  client: ScimClient,
  { displayName, externalId, members }: GroupValues,
  before: StoredGroup | undefined,
  context: RequestContext,
): Promise<StoredGroup> {
  const tx = transactionOf(context);
  const named = await groupByName(tx, context.request.namespace.id, displayName);
  const canAdopt = client.adoptsGroups && named?.type === 'internal' && !named.scim;
  const known = before ?? (canAdopt ? named : undefined);
  if (named && named.id !== known?.id)
    throw new ScimFault(409, `displayName: a group named "${displayName}" already exists`, 'uniqueness');
  const other = externalId === undefined ? undefined : await scimGroups.idByExternalId(tx, client.id, externalId);
  if (other !== undefined && other !== known?.id)
    throw new ScimFault(409, `externalId is already used by group ${other}`, 'uniqueness');
  const { own, others } = known ? await membersOf(tx, client.id, known.id) : { own: [], others: [] };
  const present = new Set(own);
  for (const id of members)
    if (!present.has(id) && !(await scimUsers.has(tx, client.id, id)))
      throw invalidValue(`members: user "${id}" not found`);
  const sent = {
    type: undefined,
    name: displayName,
    policies: undefined,
    metadata: undefined,
    member_entity_ids: [...others, ...members],
    member_group_ids: undefined,
    scim: { clientId: client.id, ...(externalId === undefined ? {} : { externalId }) },
  };
  const group = await saveGroup(deps.service(), sent, known, context);
  scimGroups.enter(tx, group, known);
  return group;
}

export async function describeDirectoryGroup(
  deps: IdentityPathDeps,
  reader: IndexReader,
  group: StoredGroup,
  context: RequestContext,
  isWanted: Wanted,
): Promise<Resource> {
  const clientId = group.scim?.clientId ?? '';
  const own = isWanted('members') ? (await membersOf(reader, clientId, group.id)).own : [];
  const externalId = group.scim?.externalId;
  return selected(isWanted, {
    schemas: [GROUP],
    id: group.id,
    ...(externalId === undefined ? {} : { externalId }),
    displayName: group.name,
    members: own.map((id) => ({ value: id, $ref: locationOf(deps, context, `Users/${id}`), type: 'User' })),
    meta: metaOf('Group', locationOf(deps, context, `Groups/${group.id}`), group),
  });
}
