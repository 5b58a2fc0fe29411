import type { Router } from '@coffer/core-api';
import type { DataOf, Infer } from '@coffer/sdk';
import type { Membership } from './group/membership.ts';
import { shownPolicies } from './policy-spellings.ts';
import type { StoredAlias, StoredEntity } from './records.ts';
import type { Marked } from './scim/records.ts';
import type { aliasInfoShape, aliasShape, aliasSummaryShape, entityResponse } from './responses.ts';

export const timeText = (ms: number): string => new Date(ms).toISOString();

/** A mount as aliases show it; nothing of one that is gone. */
export function mountInfo(router: Router, accessor: string) {
  const mount = router.byAccessor(accessor);
  return mount ? { mount_path: mount.prefix, mount_type: mount.entry.type } : {};
}

/** An entity as read and lookup show it. */
export function describeEntity(
  router: Router,
  entity: StoredEntity,
  { direct, inherited }: Membership,
): DataOf<typeof entityResponse> {
  const directIds = direct.map(({ id }) => id);
  const inheritedIds = inherited.map(({ id }) => id);
  return {
    aliases: entity.aliases.map((alias) => describeAlias(router, entity, alias)),
    creation_time: timeText(entity.createdMs),
    direct_group_ids: directIds,
    disabled: entity.disabled,
    ...(entity.externalId ? { external_id: entity.externalId } : {}),
    ...describeMark(entity),
    group_ids: [...directIds, ...inheritedIds],
    id: entity.id,
    inherited_group_ids: inheritedIds,
    last_update_time: timeText(entity.updatedMs),
    merged_entity_ids: entity.mergedIds ?? null,
    metadata: entity.metadata,
    name: entity.name,
    namespace_id: entity.namespaceId,
    policies: shownPolicies(entity),
  };
}

/** The directory that brought an entity or a group. */
export const describeMark = ({ scim }: Marked) =>
  scim ? { external_id: scim.externalId ?? '', scim_client_id: scim.clientId } : {};

export function describeAlias(router: Router, entity: StoredEntity, alias: StoredAlias): Infer<typeof aliasShape> {
  return {
    ...aliasInfo(router, entity, alias),
    creation_time: timeText(alias.createdMs),
    id: alias.id,
    last_update_time: timeText(alias.updatedMs),
    merged_from_canonical_ids: alias.mergedFromIds ?? null,
    namespace_id: entity.namespaceId,
  };
}

/** An alias in `key_info` of a list. */
export function aliasInfo(router: Router, entity: StoredEntity, alias: StoredAlias): Infer<typeof aliasInfoShape> {
  return {
    canonical_id: entity.id,
    custom_metadata: alias.customMetadata,
    local: alias.local,
    metadata: alias.metadata,
    mount_accessor: alias.mountAccessor,
    ...mountInfo(router, alias.mountAccessor),
    name: alias.displayName ?? alias.name,
  };
}

/** The same in `key_info` of its entity or group. */
export function aliasSummary(
  router: Router,
  { id, mountAccessor, name, displayName }: Pick<StoredAlias, 'id' | 'mountAccessor' | 'name' | 'displayName'>,
): Infer<typeof aliasSummaryShape> {
  return { id, mount_accessor: mountAccessor, ...mountInfo(router, mountAccessor), name: displayName ?? name };
}
