import type { ProtobufMessage } from '@coffer/protobuf';
import { readMessage } from '../source/message.ts';
import { unpack } from '../source/unpack.ts';
import type { Entries } from './entries.ts';
import type { Found } from './found.ts';
import type { MountTranslator } from './mount.ts';
import type { Moved } from './moved.ts';
import { openid } from './openid.ts';
import { factorKeys } from './second-factors.ts';

const ENTITIES = 'packer/buckets/';
const GROUPS = 'packer/group/buckets/';

const timeText = (milliseconds: number): string => new Date(milliseconds).toISOString();

/** Entities and groups keep their ids: policies, tokens and secrets name them. */
export const identity: MountTranslator = {
  table: 'mounts',
  types: ['identity'],
  async *translate(entries, _, moved, server) {
    for await (const entity of itemsIn(entries, ENTITIES)) yield* entityOf(entity, moved, server);
    const groups: ProtobufMessage[] = [];
    for await (const group of itemsIn(entries, GROUPS)) groups.push(group);
    const members = membersOf(groups);
    for (const group of membersFirst(groups, members)) yield* groupOf(group, members, moved);
    yield* openid(entries);
  },
  unneeded: () => ({
    'packer/local-aliases/': 'they lie in their entities here',
    'oidc_tokens/public_keys/': 'the tokens that they signed are at their end',
  }),
};

/** A bucket holds many: a list of them, or a map by their ids, each in an envelope that tells its type. */
async function* itemsIn(entries: Entries, folder: string): AsyncGenerator<ProtobufMessage> {
  for (const key of entries.keys(folder)) {
    const bucket = readMessage(unpack((await entries.bytes(key)) ?? new Uint8Array()));
    for (const item of [...bucket.messages(2), ...bucket.messages(3)]) {
      const envelope = item.message(2);
      if (envelope) yield readMessage(envelope.bytes(2));
    }
  }
}

async function* entityOf(entity: ProtobufMessage, moved: Moved, server?: Entries): AsyncGenerator<Found> {
  const id = entity.text(2);
  const aliases = entity.messages(1).filter((alias) => moved.hasMount(alias.text(4)));
  for (let gone = entity.messages(1).length - aliases.length; gone > 0; gone--)
    yield { left: 'aliases of entities', why: 'their auth method is gone, or does not come along' };
  yield {
    what: 'entities with their aliases',
    path: 'identity/entity/import',
    seen: { path: `identity/entity/id/${id}` },
    body: () => ({
      id,
      name: entity.text(3),
      metadata: entity.pairs(4),
      policies: entity.texts(8),
      disabled: entity.flag(11),
      merged_entity_ids: entity.texts(7),
      creation_time: timeText(entity.milliseconds(5)),
      aliases: aliases.map((alias) => ({
        mount_accessor: moved.idOf(alias.text(4)),
        name: alias.text(7),
        custom_metadata: alias.pairs(12),
      })),
    }),
  };
  if (server) yield* factorKeys(id, entity.messages(10), server);
}

function* groupOf(group: ProtobufMessage, members: Members, moved: Moved): Generator<Found> {
  const id = group.text(1);
  const isExternal = group.text(12) === 'external';
  const within = (members.get(id) ?? []).map((member) => member.text(1));
  yield {
    what: 'groups',
    inTurn: true,
    path: 'identity/group/import',
    seen: { path: `identity/group/id/${id}` },
    body: {
      id,
      name: group.text(2),
      type: group.text(12),
      policies: group.texts(3),
      metadata: group.pairs(6),
      ...(isExternal ? {} : { member_entity_ids: group.texts(5), member_group_ids: within }),
    },
  };
  const alias = group.message(11);
  if (!alias) return;
  yield {
    what: 'aliases of groups',
    path: 'identity/group-alias',
    seen: { path: `identity/group/id/${id}`, isThere: (data) => Object.keys(data.alias ?? {}).length > 0 },
    body: () => ({ name: alias.text(7), mount_accessor: moved.idOf(alias.text(4)), canonical_id: id }),
  };
}

/** The groups that are members, by the id of the group that has them. */
type Members = ReadonlyMap<string, readonly ProtobufMessage[]>;

function membersOf(groups: readonly ProtobufMessage[]): Members {
  const members = new Map<string, ProtobufMessage[]>();
  for (const group of groups)
    for (const parent of new Set(group.texts(4))) {
      const known = members.get(parent);
      if (known) known.push(group);
      else members.set(parent, [group]);
    }
  return members;
}

/** A group can only have members that are there. */
function membersFirst(groups: readonly ProtobufMessage[], members: Members): readonly ProtobufMessage[] {
  const begun = new Set<string>();
  const sorted: ProtobufMessage[] = [];
  const add = (group: ProtobufMessage): void => {
    const id = group.text(1);
    if (begun.has(id)) return;
    begun.add(id);
    for (const member of members.get(id) ?? []) add(member);
    sorted.push(group);
  };
  for (const group of groups) add(group);
  return sorted;
}
