import { assert } from '@coffer/kernel';
import { policyReferences } from '../go-values.ts';
import { uuidOf } from '../uuid-of.ts';
import type { CoreTranslator } from './core.ts';
import type { Entries } from './entries.ts';
import type { Found } from './found.ts';
import {
  entitiesIn,
  groupsIn,
  identityEntries,
  localAliases,
  namespaceOfEntity,
  namespaceOfGroup,
} from './identity-buckets.ts';
import type { SourceAlias, SourceEntity, SourceGroup } from './identity-messages.ts';
import { GROUP_ACTIVITY, aliasOf, entityOf, lateAlias, leftMember, membersFirst, membersOf } from './identity.ts';
import type { Members } from './identity.ts';
import type { Moved } from './moved.ts';

interface SourceNamespace {
  readonly id: string;
  readonly entries: Entries;
}

/** A child namespace, after its ancestors from the root down. */
export type Lineage = readonly SourceNamespace[];

interface SourceIdentity {
  readonly entities: readonly SourceEntity[];
  readonly entityIds: ReadonlySet<string>;
  readonly groups: readonly SourceGroup[];
  readonly members: Members;
}

interface Stored extends Pick<SourceIdentity, 'entities' | 'groups'> {
  readonly aliases: ReadonlyMap<string, readonly SourceAlias[]>;
}

/** Every descendant asks for those of the root. */
const stores = new WeakMap<Entries, Stored>();
const identities = new WeakMap<Entries, SourceIdentity>();

async function storedIn(all: Entries): Promise<Stored> {
  const known = stores.get(all);
  if (known) return known;
  const entries = await identityEntries(all);
  const stored = {
    entities: await Array.fromAsync(entitiesIn(entries)),
    groups: await Array.fromAsync(groupsIn(entries)),
    aliases: await localAliases(entries),
  };
  stores.set(all, stored);
  return stored;
}

/** Of the last namespace: what it stores itself, and what the root stores for it. */
async function identityOf(lineage: Lineage): Promise<SourceIdentity> {
  const [root, namespace] = [lineage[0], lineage.at(-1)];
  assert(root !== undefined && namespace !== undefined, 'a lineage has the root');
  const { id, entries } = namespace;
  const known = identities.get(entries);
  if (known) return known;
  const shared = await storedIn(root.entries);
  const own = namespace === root ? undefined : await storedIn(entries);
  const entities = shared.entities.filter((entity) => namespaceOfEntity(entity) === id).concat(own?.entities ?? []);
  const groups = shared.groups.filter((group) => namespaceOfGroup(group) === id).concat(own?.groups ?? []);
  const entityIds = new Set(entities.map((entity) => entity.id));
  const identity = { entities, entityIds, groups, members: membersOf(groups) };
  identities.set(entries, identity);
  return identity;
}

/** The groups of a child namespace, and which of their members are imported. */
export class SourceGroups {
  readonly own: SourceIdentity;
  readonly #lineage: readonly SourceIdentity[];

  private constructor(own: SourceIdentity, ancestors: readonly SourceIdentity[]) {
    this.own = own;
    this.#lineage = [...ancestors, own];
  }

  static async read(lineage: Lineage): Promise<SourceGroups> {
    const own = await identityOf(lineage);
    const ancestors = await Array.fromAsync(lineage.slice(0, -1), (_, at) => identityOf(lineage.slice(0, at + 1)));
    return new SourceGroups(own, ancestors);
  }

  /** Of this namespace and its ancestors. */
  subgroupsOf(group: SourceGroup): readonly SourceGroup[] {
    return this.#lineage.flatMap(({ members }) => members.get(group.id) ?? []);
  }

  /** Of this namespace and, for an internal group, its ancestors. */
  entityIdsOf(group: SourceGroup): readonly string[] {
    const homes = isExternal(group) ? [this.own] : this.#lineage;
    return group.entityIds.filter((id) => homes.some(({ entityIds }) => entityIds.has(id)));
  }

  /** Whether it loses an entity, also through a subgroup. */
  losesMembers(group: SourceGroup): boolean {
    const reached = new Set([group]);
    for (const each of reached) {
      if (!isExternal(each) && this.entityIdsOf(each).length < each.entityIds.length) return true;
      for (const subgroup of this.subgroupsOf(each)) reached.add(subgroup);
    }
    return false;
  }
}

const isExternal = (group: SourceGroup): boolean => group.type === 'external';

/** The entities of a child namespace, with their aliases. They precede its groups. */
export const namespaceEntities = (lineage: Lineage): CoreTranslator => ({
  name: 'entities',
  access: 'restricts',
  // They are read from the identity mount.
  prefix: 'identity/entities/',
  async *translate(_, moved, all) {
    const root = lineage[0]?.entries ?? all;
    const stored = [await storedIn(root), await storedIn(all)];
    for (const entity of (await identityOf(lineage)).entities) {
      const local = stored.flatMap(({ aliases }) => aliases.get(entity.id) ?? []);
      yield* entityOf(entity, local, moved, root, 'identity/entity/import/');
    }
  },
});

/** The groups of a child namespace, with their members from it and from its ancestors. */
export const namespaceGroups = (lineage: Lineage): CoreTranslator => ({
  name: 'groups',
  access: 'restricts',
  // They are read from the identity mount.
  prefix: 'identity/groups/',
  async *translate(_, moved) {
    const source = await SourceGroups.read(lineage);
    for (const group of membersFirst(source.own.groups, source.own.members)) yield* groupOf(group, source, moved);
  },
});

function* groupOf(group: SourceGroup, source: SourceGroups, moved: Moved): Generator<Found> {
  const alias = group.alias;
  const hasAlias = alias !== undefined && moved.hasMount(alias.mountAccessor);
  if (alias && !hasAlias) yield lateAlias('group', uuidOf(group.id), alias, moved);
  const entityIds = source.entityIdsOf(group);
  for (let lost = group.entityIds.length - entityIds.length; lost > 0; lost--) yield leftMember(group);
  const path = 'identity/group/import';
  const body = {
    id: uuidOf(group.id),
    name: group.name,
    type: group.type,
    policies: policyReferences(group.policies),
    metadata: group.metadata,
    creation_time: new Date(group.createdMs).toISOString(),
    member_entity_ids: entityIds.map(uuidOf),
    ...(!isExternal(group) && { member_group_ids: source.subgroupsOf(group).map((member) => uuidOf(member.id)) }),
    ...(hasAlias && { alias: aliasOf(alias, moved) }),
  };
  yield {
    what: 'groups',
    restricts: true,
    needsAllPolicies: entityIds.length + source.subgroupsOf(group).length > 0,
    inTurn: true,
    path,
    body,
    seen: {
      path: `${path}/${body.id}`,
      ignore: [...GROUP_ACTIVITY, ...(isExternal(group) ? ['member_entity_ids'] : [])],
    },
    replace: [{ path, body: { ...body, replace: true } }],
    dependsOn: moved.mountIds(hasAlias ? [alias.mountAccessor] : []),
  };
}
