import type { Router } from '@coffer/core-api';
import type { DataOf, Infer } from '@coffer/sdk';
import { aliasSummary, describeMark, mountInfo, timeText } from '../describe.ts';
import { shownPolicies } from '../policy-spellings.ts';
import type { IndexReader } from '../reader.ts';
import { memberChanges, memberIds, subgroupIds } from './members.ts';
import type { StoredGroup, StoredGroupAlias } from './records.ts';
import type { aliasInfoShape, aliasResponse, groupAliasShape, groupInfoShape, groupResponse } from '../responses.ts';

/** A group as read and lookup show it. */
export async function describeGroup(
  router: Router,
  reader: IndexReader,
  group: StoredGroup,
): Promise<DataOf<typeof groupResponse>> {
  const members = await memberIds(reader, group.id);
  const subgroups = await subgroupIds(reader, group.id);
  const changes = await memberChanges(reader, group.id);
  const hadMembers = group.emptied === true || changes.count > 0;
  return {
    alias: group.alias ? describeOwnAlias(router, group, group.alias) : {},
    creation_time: timeText(group.createdMs),
    ...describeMark(group),
    id: group.id,
    last_update_time: timeText(group.updatedMs),
    member_entity_ids: members.length > 0 || hadMembers ? members : null,
    member_group_ids: subgroups.length > 0 ? subgroups : null,
    metadata: group.metadata,
    modify_index: group.modifyIndex + changes.count,
    name: group.name,
    namespace_id: group.namespaceId,
    parent_group_ids: group.parentIds,
    policies: shownPolicies(group),
    type: group.type,
  };
}

/** An alias within its group. */
function describeOwnAlias(router: Router, group: StoredGroup, alias: StoredGroupAlias): Infer<typeof groupAliasShape> {
  return {
    canonical_id: group.id,
    creation_time: timeText(alias.createdMs),
    id: alias.id,
    last_update_time: timeText(alias.updatedMs),
    merged_from_canonical_ids: null,
    metadata: null,
    mount_accessor: alias.mountAccessor,
    ...mountInfo(router, alias.mountAccessor),
    name: alias.name,
  };
}

export function describeGroupAlias(
  router: Router,
  group: StoredGroup,
  alias: StoredGroupAlias,
): DataOf<typeof aliasResponse> {
  return {
    ...describeOwnAlias(router, group, alias),
    custom_metadata: null,
    external_id: '',
    issuer: '',
    local: false,
    namespace_id: group.namespaceId,
  };
}

/** A group alias in `key_info` of a list. */
export function groupAliasInfo(
  router: Router,
  group: StoredGroup,
  alias: StoredGroupAlias,
): Infer<typeof aliasInfoShape> {
  return {
    canonical_id: group.id,
    custom_metadata: null,
    local: false,
    metadata: null,
    mount_accessor: alias.mountAccessor,
    ...mountInfo(router, alias.mountAccessor),
    name: alias.name,
  };
}

/** A group in `key_info` of a list. */
export async function groupInfo(
  router: Router,
  reader: IndexReader,
  group: StoredGroup,
): Promise<Infer<typeof groupInfoShape>> {
  const { more } = await memberChanges(reader, group.id);
  return {
    ...(group.alias ? { alias: aliasSummary(router, group.alias) } : {}),
    name: group.name,
    num_member_entities: group.memberCount + more,
    num_parent_groups: (group.parentIds ?? []).length,
  };
}
