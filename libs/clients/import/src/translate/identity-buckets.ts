import type { Message } from '@coffer/protobuf';
import { readMessage } from '../source/message.ts';
import { unpack } from '../source/unpack.ts';
import type { Entries } from './entries.ts';
import { bucketMessage, entityMessage, groupMessage, localAliasesMessage } from './identity-messages.ts';
import type { SourceAlias, SourceEntity, SourceGroup } from './identity-messages.ts';
import { readMounts } from './mount-tables.ts';

const ENTITIES = 'packer/buckets/';
const GROUPS = 'packer/group/buckets/';
const LOCAL_ALIASES = 'packer/local-aliases/buckets/';

/** The root's buckets may also hold the entities and groups of child namespaces. */
export const namespaceOfEntity = (entity: SourceEntity): string => entity.namespaceId || 'root';
export const namespaceOfGroup = (group: SourceGroup): string => group.namespaceId || 'root';

/** A bucket holds many items, as a list or as a map by ID, each in an envelope that names its type. */
async function* itemsIn<R>(entries: Entries | undefined, folder: string, type: Message<R, never>): AsyncGenerator<R> {
  for (const key of entries?.keys(folder) ?? []) {
    const bucket = readMessage(bucketMessage, unpack((await entries?.bytes(key)) ?? new Uint8Array()));
    for (const { envelope } of [...bucket.items, ...bucket.itemsById])
      if (envelope) yield readMessage(type, envelope.value);
  }
}

export const entitiesIn = (entries: Entries | undefined): AsyncGenerator<SourceEntity> =>
  itemsIn(entries, ENTITIES, entityMessage);

export const groupsIn = (entries: Entries | undefined): AsyncGenerator<SourceGroup> =>
  itemsIn(entries, GROUPS, groupMessage);

/** The entries of a namespace's identity mount. */
export async function identityEntries(all: Entries): Promise<Entries | undefined> {
  const mount = (await readMounts(all)).find(({ type }) => /^(ns_)?identity$/.test(type));
  return mount && all.within(`logical/${mount.uuid}/`);
}

/** Aliases on local auth mounts are stored apart from their entities. @returns them by entity ID */
export async function localAliases(entries: Entries | undefined): Promise<ReadonlyMap<string, readonly SourceAlias[]>> {
  const aliases: SourceAlias[] = [];
  for await (const item of itemsIn(entries, LOCAL_ALIASES, localAliasesMessage)) aliases.push(...item.aliases);
  return Map.groupBy(aliases, (alias) => alias.canonicalId);
}

/** IDs of all entities and groups of a namespace. */
export async function identityIds(all: Entries): Promise<ReadonlySet<string>> {
  const entries = await identityEntries(all);
  const ids = new Set<string>();
  for await (const entity of entitiesIn(entries)) ids.add(entity.id);
  for await (const group of groupsIn(entries)) ids.add(group.id);
  return ids;
}

/** Names of the entity aliases on an auth mount. */
export async function aliasNamesAt(all: Entries, accessor: string): Promise<readonly string[]> {
  const entries = await identityEntries(all);
  const names: string[] = [];
  const add = (aliases: readonly SourceAlias[]): void => {
    for (const alias of aliases) if (alias.mountAccessor === accessor) names.push(alias.name);
  };
  for await (const entity of entitiesIn(entries)) add(entity.aliases);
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
  for await (const entity of entitiesIn(entries)) {
    const aliases = [...entity.aliases, ...(local.get(entity.id) ?? [])]
      .filter((alias) => Object.keys(alias.metadata).length > 0)
      .sort((one, other) => other.updatedMs - one.updatedMs)
      .map((alias) => ({ accessor: alias.mountAccessor, metadata: alias.metadata }));
    if (aliases.length > 0) found.set(entity.id, aliases);
  }
  return found;
}
