import type { ProtobufMessage } from '@coffer/protobuf';
import type { CoreTranslator } from './core.ts';
import type { Entries } from './entries.ts';
import type { Found } from './found.ts';
import { ENTITIES, GROUPS, identityEntries, itemsIn } from './identity-buckets.ts';
import { GROUP_ACTIVITY, aliasOf, leftAlias, membersFirst, membersOf } from './identity.ts';
import type { Members } from './identity.ts';
import type { Moved } from './moved.ts';

/** The entries of a child namespace's ancestors, from the root down. */
export type Ancestors = readonly Entries[];

interface SourceIdentity {
  readonly entityIds: ReadonlySet<string>;
  readonly groups: readonly ProtobufMessage[];
  readonly members: Members;
}

/** Every descendant asks for that of the root. */
const identities = new WeakMap<Entries, SourceIdentity>();

async function identityOf(all: Entries): Promise<SourceIdentity> {
  const known = identities.get(all);
  if (known) return known;
  const entries = await identityEntries(all);
  const entityIds = new Set(await Array.fromAsync(itemsIn(entries, ENTITIES), (entity) => entity.text(2)));
  const groups = await Array.fromAsync(itemsIn(entries, GROUPS));
  const identity = { entityIds, groups, members: membersOf(groups) };
  identities.set(all, identity);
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

  static async read(all: Entries, ancestors: Ancestors): Promise<SourceGroups> {
    const own = await identityOf(all);
    return new SourceGroups(own, own.groups.length > 0 ? await Promise.all(ancestors.map(identityOf)) : []);
  }

  /** Of this namespace and its ancestors. */
  subgroupsOf(group: ProtobufMessage): readonly ProtobufMessage[] {
    return this.#lineage.flatMap(({ members }) => members.get(group.text(1)) ?? []);
  }

  /** Only those of the root are imported. Logins fill an external group. */
  entityIdsOf(group: ProtobufMessage): readonly string[] {
    return isExternal(group) ? [] : group.texts(5).filter((id) => this.#lineage[0]?.entityIds.has(id));
  }

  /** Whether it loses an entity, also through a subgroup. */
  losesMembers(group: ProtobufMessage): boolean {
    const reached = new Set([group]);
    for (const each of reached) {
      if (!isExternal(each) && this.entityIdsOf(each).length < each.texts(5).length) return true;
      for (const subgroup of this.subgroupsOf(each)) reached.add(subgroup);
    }
    return false;
  }
}

const isExternal = (group: ProtobufMessage): boolean => group.text(12) === 'external';

/** An ID may end with that of its namespace, which is another in Coffer. */
const uuidOf = (message: ProtobufMessage): string => message.text(1).replace(/\..*/, '');

/** The groups of a child namespace, with their members from it and from its ancestors. */
export const namespaceGroups = (ancestors: Ancestors): CoreTranslator => ({
  name: 'groups',
  access: 'restricts',
  // They are read from the identity mount.
  prefix: 'identity/groups/',
  async *translate(_, moved, all) {
    const source = await SourceGroups.read(all, ancestors);
    for (let left = source.own.entityIds.size; left > 0; left--)
      yield {
        left: 'entities',
        why: 'entities of child namespaces are not imported: logins create new ones',
        remedy: 'add the new entities to their internal groups',
      };
    for (const group of membersFirst(source.own.groups, source.own.members)) yield* groupOf(group, source, moved);
  },
});

function* groupOf(group: ProtobufMessage, source: SourceGroups, moved: Moved): Generator<Found> {
  const alias = group.message(11);
  const hasAlias = alias !== undefined && moved.hasMount(alias.text(4));
  if (alias && !hasAlias) yield leftAlias('groups');
  const path = 'identity/group/import';
  const body = {
    id: uuidOf(group),
    name: group.text(2),
    type: group.text(12),
    policies: group.texts(3),
    metadata: group.pairs(6),
    creation_time: new Date(group.milliseconds(7)).toISOString(),
    member_entity_ids: source.entityIdsOf(group),
    ...(!isExternal(group) && { member_group_ids: source.subgroupsOf(group).map(uuidOf) }),
    ...(hasAlias && { alias: { ...aliasOf(alias, moved), id: uuidOf(alias) || undefined } }),
  };
  yield {
    what: 'groups',
    restricts: true,
    needsAllPolicies: source.entityIdsOf(group).length + source.subgroupsOf(group).length > 0,
    inTurn: true,
    path,
    body,
    seen: {
      path: `${path}/${body.id}`,
      ignore: [...GROUP_ACTIVITY, ...(isExternal(group) ? ['member_entity_ids'] : [])],
    },
    replace: [{ path, body: { ...body, replace: true } }],
    dependsOn: moved.mountIds(hasAlias ? [alias.text(4)] : []),
  };
}
