import type { ProtobufMessage } from '@coffer/protobuf';
import { readMessage } from '../source/message.ts';
import { unpack } from '../source/unpack.ts';
import type { Entries } from './entries.ts';
import { readMounts } from './mount-tables.ts';

export const ENTITIES = 'packer/buckets/';
export const GROUPS = 'packer/group/buckets/';
const LOCAL_ALIASES = 'packer/local-aliases/buckets/';

/** The root's buckets may also hold the entities and groups of child namespaces. */
export const namespaceOfEntity = (entity: ProtobufMessage): string => entity.text(12) || 'root';
export const namespaceOfGroup = (group: ProtobufMessage): string => group.text(13) || 'root';

/** A bucket holds many items, as a list or as a map by ID, each in an envelope that names its type. */
export async function* itemsIn(entries: Entries | undefined, folder: string): AsyncGenerator<ProtobufMessage> {
  for (const key of entries?.keys(folder) ?? []) {
    const bucket = readMessage(unpack((await entries?.bytes(key)) ?? new Uint8Array()));
    for (const item of [...bucket.messages(2), ...bucket.messages(3)]) {
      const envelope = item.message(2);
      if (envelope) yield readMessage(envelope.bytes(2));
    }
  }
}

/** The entries of a namespace's identity mount. */
export async function identityEntries(all: Entries): Promise<Entries | undefined> {
  const mount = (await readMounts(all)).find(({ type }) => /^(ns_)?identity$/.test(type));
  return mount && all.within(`logical/${mount.uuid}/`);
}

/** Aliases on local auth mounts are stored apart from their entities. @returns them by entity ID */
export async function localAliases(
  entries: Entries | undefined,
): Promise<ReadonlyMap<string, readonly ProtobufMessage[]>> {
  const aliases: ProtobufMessage[] = [];
  for await (const item of itemsIn(entries, LOCAL_ALIASES)) aliases.push(...item.messages(1));
  return Map.groupBy(aliases, (alias) => alias.text(2));
}

/** IDs of all entities and groups of a namespace. */
export async function identityIds(all: Entries): Promise<ReadonlySet<string>> {
  const entries = await identityEntries(all);
  const ids = new Set<string>();
  for await (const entity of itemsIn(entries, ENTITIES)) ids.add(entity.text(2));
  for await (const group of itemsIn(entries, GROUPS)) ids.add(group.text(1));
  return ids;
}

/** Names of the entity aliases on an auth mount. */
export async function aliasNamesAt(all: Entries, accessor: string): Promise<readonly string[]> {
  const entries = await identityEntries(all);
  const names: string[] = [];
  const add = (aliases: readonly ProtobufMessage[]): void => {
    for (const alias of aliases) if (alias.text(4) === accessor) names.push(alias.text(7));
  };
  for await (const entity of itemsIn(entries, ENTITIES)) add(entity.messages(1));
  for (const aliases of (await localAliases(entries)).values()) add(aliases);
  return names;
}

export interface AliasMetadata {
  readonly accessor: string;
  readonly metadata: Readonly<Record<string, string>>;
}

/** By entity ID: the aliases that have login metadata, most recently updated first. */
export async function aliasesWithMetadata(all: Entries): Promise<ReadonlyMap<string, readonly AliasMetadata[]>> {
  const entries = await identityEntries(all);
  const local = await localAliases(entries);
  const found = new Map<string, readonly AliasMetadata[]>();
  for await (const entity of itemsIn(entries, ENTITIES)) {
    const aliases = [...entity.messages(1), ...(local.get(entity.text(2)) ?? [])]
      .filter((alias) => alias.messages(6).length > 0)
      .sort((one, other) => other.milliseconds(9) - one.milliseconds(9))
      .map((alias) => ({ accessor: alias.text(4), metadata: alias.pairs(6) }));
    if (aliases.length > 0) found.set(entity.text(2), aliases);
  }
  return found;
}
