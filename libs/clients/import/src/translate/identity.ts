import { policyReferences } from '../go-values.ts';
import { uuidOf } from '../uuid-of.ts';
import type { Entries } from './entries.ts';
import type { Claim, Found, Step } from './found.ts';
import { entitiesIn, groupsIn, localAliases, namespaceOfEntity, namespaceOfGroup } from './identity-buckets.ts';
import type { SourceAlias, SourceEntity, SourceGroup } from './identity-messages.ts';
import type { MountTranslator } from './mount.ts';
import type { Moved } from './moved.ts';
import { openid } from './openid.ts';
import { factorKeys } from './second-factors.ts';

const timeText = (milliseconds: number): string => new Date(milliseconds).toISOString();

const withoutNamespace = (what: string): Found => ({
  left: `${what} of child namespaces`,
  why: 'their namespace is not imported',
  remedy: 'create them again in their namespaces',
});

export const leftMember = (group: SourceGroup): Found => ({
  left: `members of the group ${group.name}`,
  why: "they do not exist in the group's namespace or an ancestor, so they lose its policies",
  remedy: 'grant these policies in their own namespace',
});

/** Entities and groups keep their ids: policies, tokens and secrets name them. */
export const identity: MountTranslator = {
  table: 'mounts',
  types: ['identity'],
  async *translate(entries, _, moved, server) {
    const local = await localAliases(entries);
    const entityIds = new Set<string>();
    for await (const entity of entitiesIn(entries)) {
      if (namespaceOfEntity(entity) !== 'root') {
        if (!moved.namespaceIds.has(namespaceOfEntity(entity))) yield withoutNamespace('entities');
        continue;
      }
      entityIds.add(entity.id);
      yield* entityOf(entity, local.get(entity.id) ?? [], moved, server);
    }
    const groups: SourceGroup[] = [];
    for await (const group of groupsIn(entries)) {
      // Its policy names mean something else in the root.
      if (namespaceOfGroup(group) === 'root') groups.push(group);
      else if (!moved.namespaceIds.has(namespaceOfGroup(group))) yield withoutNamespace('groups');
    }
    const members = membersOf(groups);
    for (const group of membersFirst(groups, members)) yield* groupOf(group, members, entityIds, moved);
    yield* openid(entries);
  },
  unneeded: () => ({
    'oidc_tokens/public_keys/': 'the tokens that they signed have expired',
  }),
};

/** An alias of an entity or group. */
export const aliasOf = (alias: SourceAlias, moved: Moved): Readonly<Record<string, unknown>> => ({
  ...(alias.id !== '' && { id: uuidOf(alias.id) }),
  mount_accessor: moved.idOf(alias.mountAccessor),
  name: alias.name,
  creation_time: timeText(alias.createdMs),
});

const leftAlias = (owners: string): Found => ({
  left: `aliases of ${owners}`,
  notice: true,
  why: 'their auth method was disabled, or is not imported, so nobody logs in through them',
  remedy: 'create them again for the auth method that replaces it',
});

/** An alias that was not imported with its entity or group is added to that, if its auth method follows later. */
export function lateAlias(kind: 'entity' | 'group', owner: string, alias: SourceAlias, moved: Moved): Found {
  const followsWith = moved.lateMounts.get(alias.mountAccessor);
  if (followsWith === undefined) return leftAlias(kind === 'entity' ? 'entities' : 'groups');
  const body = { name: alias.name, mount_accessor: alias.mountAccessor, canonical_id: owner };
  let hasOther = false;
  const isThere = (data: Readonly<Record<string, unknown>>): boolean => {
    const present = [data.aliases ?? data.alias ?? []].flat() as readonly { readonly mount_accessor?: string }[];
    hasOther = kind === 'group' && present.some((each) => each.mount_accessor);
    return present.some((each) => each.mount_accessor === body.mount_accessor);
  };
  return {
    what: 'aliases',
    restricts: true,
    id: `identity/${kind}/id/${owner} alias ${body.name} of ${body.mount_accessor}`,
    path: `identity/${kind}-alias`,
    body: kind === 'entity' ? { ...body, custom_metadata: alias.customMetadata } : body,
    seen: { path: `identity/${kind}/id/${owner}`, isThere, ignore: 'all' },
    refusal: () => (hasOther ? 'the group has got another alias in Coffer' : undefined),
    dependsOn: [followsWith],
    followsWith,
  };
}

/** @param server the root namespace's entries @param base reads an entity, with its UUID appended */
export async function* entityOf(
  entity: SourceEntity,
  local: readonly SourceAlias[],
  moved: Moved,
  server?: Entries,
  base = 'identity/entity/id/',
): AsyncGenerator<Found> {
  const id = uuidOf(entity.id);
  const own = entity.aliases;
  const all = [...own, ...local.filter((alias) => !own.some((other) => other.id === alias.id))];
  const aliases = all.filter((alias) => moved.hasMount(alias.mountAccessor));
  for (const alias of all) if (!aliases.includes(alias)) yield lateAlias('entity', id, alias, moved);
  const name = entity.name;
  const body = {
    id,
    name,
    metadata: entity.metadata,
    policies: policyReferences(entity.policies),
    disabled: entity.disabled,
    merged_entity_ids: entity.mergedIds.map(uuidOf),
    creation_time: timeText(entity.createdMs),
    aliases: aliases.map((alias) => ({
      ...aliasOf(alias, moved),
      metadata: alias.metadata,
      custom_metadata: alias.customMetadata,
      ...(alias.mergedFromIds.length > 0 && { merged_from_canonical_ids: alias.mergedFromIds.map(uuidOf) }),
    })),
  };
  yield {
    what: 'entities',
    restricts: true,
    path: 'identity/entity/import',
    body,
    seen: { path: base + id, ignore: ENTITY_ACTIVITY },
    ...replacing('entity', body, aliases, moved, base),
  };
  if (server) yield* factorKeys(entity, base + id, server);
}

function* groupOf(
  group: SourceGroup,
  members: Members,
  entityIds: ReadonlySet<string>,
  moved: Moved,
): Generator<Found> {
  const id = group.id;
  const isExternal = group.type === 'external';
  const within = (members.get(id) ?? []).map((member) => member.id);
  const alias = group.alias;
  const hasAlias = alias !== undefined && moved.hasMount(alias.mountAccessor);
  if (alias && !hasAlias) yield lateAlias('group', id, alias, moved);
  for (const member of isExternal ? [] : group.entityIds) if (!entityIds.has(member)) yield leftMember(group);
  const body = {
    id,
    name: group.name,
    type: group.type,
    policies: policyReferences(group.policies),
    metadata: group.metadata,
    creation_time: timeText(group.createdMs),
    member_entity_ids: group.entityIds.filter((member) => entityIds.has(member)),
    ...(!isExternal && { member_group_ids: within }),
    ...(hasAlias && { alias: aliasOf(alias, moved) }),
  };
  yield {
    what: 'groups',
    restricts: true,
    inTurn: true,
    path: 'identity/group/import',
    body,
    seen: {
      path: `identity/group/id/${id}`,
      ignore: [...GROUP_ACTIVITY, ...(isExternal ? ['member_entity_ids'] : [])],
    },
    ...replacing('group', body, hasAlias ? [alias] : [], moved),
  };
}

/** Fields that logins, and changes to other objects, update. */
const ENTITY_ACTIVITY = ['last_update_time', 'group_ids', 'direct_group_ids', 'inherited_group_ids'].concat(
  ['last_update_time', 'metadata', 'mount_path', 'mount_type'].map((field) => `aliases.${field}`),
);
export const GROUP_ACTIVITY = [
  'last_update_time',
  'modify_index',
  'parent_group_ids',
  'alias.mount_path',
  'alias.mount_type',
];

/** An entity that a login created, and that nobody has given anything since. */
const isFromLogin = ({ name, aliases, policies, metadata, disabled }: Readonly<Record<string, unknown>>): boolean =>
  String(name).startsWith('entity_') &&
  (aliases as readonly unknown[]).length === 1 &&
  !disabled &&
  [policies, metadata].every((value) => Object.keys(value ?? {}).length === 0);

/** Deleting an entity or group would also delete its memberships and MFA keys, so it is replaced in place. */
function replacing(
  kind: 'entity' | 'group',
  body: { readonly name: string },
  aliases: readonly SourceAlias[],
  moved: Moved,
  holder = `identity/${kind}/id/`,
): Pick<Step, 'replace' | 'claims' | 'dependsOn'> {
  const claim = (what: string, by: Readonly<Record<string, string>>): Claim => ({
    what,
    lookup: { path: `identity/lookup/${kind}`, body: by },
    holder,
  });
  const ofAliases = aliases.map((alias) =>
    claim(`the alias "${alias.name}"`, {
      alias_name: alias.name,
      alias_mount_accessor: moved.idOf(alias.mountAccessor),
    }),
  );
  return {
    replace: [{ path: `identity/${kind}/import`, body: { ...body, replace: true } }],
    claims: [
      claim(`the name "${body.name}"`, { name: body.name }),
      ...ofAliases.map((each) => ({ ...each, ...(kind === 'entity' && { isLeftover: isFromLogin }) })),
    ],
    dependsOn: moved.mountIds(aliases.map((alias) => alias.mountAccessor)),
  };
}

/** The groups that are members, by the id of the group that has them. */
export type Members = ReadonlyMap<string, readonly SourceGroup[]>;

export function membersOf(groups: readonly SourceGroup[]): Members {
  const members = new Map<string, SourceGroup[]>();
  for (const group of groups)
    for (const parent of new Set(group.parentIds)) {
      const known = members.get(parent);
      if (known) known.push(group);
      else members.set(parent, [group]);
    }
  return members;
}

/** A group can only have members that are there. */
export function membersFirst(groups: readonly SourceGroup[], members: Members): readonly SourceGroup[] {
  const begun = new Set<string>();
  const sorted: SourceGroup[] = [];
  const add = (group: SourceGroup): void => {
    const id = group.id;
    if (begun.has(id)) return;
    begun.add(id);
    for (const member of members.get(id) ?? []) add(member);
    sorted.push(group);
  };
  for (const group of groups) add(group);
  return sorted;
}
