import type { MaybePromise } from '@coffer/kernel';
import { countKeys, isRecordOf, keyPages, placeOf } from '@coffer/core-records';
import type { Page } from '@coffer/sdk';
import type { Reader, Transaction } from '@coffer/storage';
import { encodeId, encodeIds, parseId, parseIds, segment } from './records.ts';
import type { IndexReader, ParsedReader } from './reader.ts';

/** What an alias is found by. */
export interface IndexedAlias {
  readonly id: string;
  readonly mountAccessor: string;
  readonly name: string;
}

/** Finds entities, or groups, by their aliases. */
export class AliasIndex {
  readonly #kind: string;
  readonly #names: string;

  constructor(kind: 'entity' | 'group') {
    this.#kind = kind;
    this.#names = `sys/identity/${kind}-alias-name/`;
  }

  /** Notes the aliases of an owner, in the place of those that it had. */
  async change(
    tx: Transaction,
    owner: { readonly id: string; readonly namespaceId: string },
    aliases: readonly IndexedAlias[],
    before: readonly IndexedAlias[],
  ): Promise<void> {
    for (const alias of before) {
      if (aliases.some((other) => isSame(alias, other))) continue;
      tx.delete(this.#ids(owner.namespaceId) + alias.id);
      await this.#changeOwners(tx, owner.namespaceId, alias, (ids) => ids.filter((id) => id !== owner.id));
    }
    for (const alias of aliases) {
      if (before.some((other) => isSame(alias, other))) continue;
      tx.put(this.#ids(owner.namespaceId) + alias.id, encodeId(owner.id));
      await this.#changeOwners(tx, owner.namespaceId, alias, (ids) => [
        ...ids.filter((id) => id !== owner.id),
        owner.id,
      ]);
    }
  }

  /** Returns the storage key of the entry that names an alias's owner. */
  idKey(namespaceId: string, aliasId: string): string {
    return this.#ids(namespaceId) + aliasId;
  }

  ownerOf(reader: ParsedReader, namespaceId: string, aliasId: string): MaybePromise<string | undefined> {
    return reader.getParsed(this.idKey(namespaceId, aliasId), parseId);
  }

  /** Owners of aliases with this name, or with one that differs by case or composition only. */
  async ownersByName(
    reader: ParsedReader,
    namespaceId: string,
    mountAccessor: string,
    name: string,
  ): Promise<readonly string[]> {
    const ids = await reader.getParsed(this.#ofMount(namespaceId, mountAccessor) + segment(name), parseIds);
    return ids ?? [];
  }

  /** Ids of aliases in their order. */
  ids(reader: IndexReader, namespaceId: string, page: Page): MaybePromise<readonly string[]> {
    return reader.list(this.#ids(namespaceId), page);
  }

  /** How many names have aliases on a mount. Names that differ by case or composition only count once. */
  countOfMount(reader: Pick<Reader, 'keys'>, namespaceId: string, mountAccessor: string): Promise<number> {
    return countKeys(reader, this.#ofMount(namespaceId, mountAccessor));
  }

  /** Some owners of aliases on a mount; none once there are no more. */
  async someOfMount(
    reader: IndexReader,
    namespaceId: string,
    mountAccessor: string,
    limit: number,
  ): Promise<readonly string[]> {
    const prefix = this.#ofMount(namespaceId, mountAccessor);
    const names = await reader.list(prefix, { limit });
    const owners = await Promise.all(names.map((name) => reader.getParsed(prefix + name, parseIds)));
    return owners.flatMap((ids) => ids ?? []);
  }

  /** One key for each alias name of a mount, in pages. */
  keysOfMount(reader: Pick<Reader, 'keys'>, namespaceId: string, accessor: string): AsyncIterable<readonly string[]> {
    return keyPages(reader, this.#ofMount(namespaceId, accessor), 500);
  }

  /** One key for each alias name of a namespace, in pages. Its value lists the owners. */
  nameKeys(reader: Pick<Reader, 'keys'>, namespaceId: string): AsyncIterable<readonly string[]> {
    return keyPages(reader, placeOf(namespaceId) + this.#names, 500);
  }

  isNameKey(key: string): boolean {
    return isRecordOf(key, this.#names);
  }

  async #changeOwners(
    tx: Transaction,
    namespaceId: string,
    { mountAccessor, name }: IndexedAlias,
    change: (ids: readonly string[]) => readonly string[],
  ): Promise<void> {
    const key = this.#ofMount(namespaceId, mountAccessor) + segment(name);
    const ids = change((await tx.getParsed(key, parseIds)) ?? []);
    if (ids.length > 0) tx.put(key, encodeIds(ids));
    else tx.delete(key);
  }

  #ids(namespaceId: string): string {
    return `${placeOf(namespaceId)}sys/identity/${this.#kind}-alias/${namespaceId}/`;
  }

  #ofMount(namespaceId: string, mountAccessor: string): string {
    return `${placeOf(namespaceId)}${this.#names}${mountAccessor}/`;
  }
}

const isSame = (one: IndexedAlias, other: IndexedAlias): boolean =>
  one.id === other.id && one.mountAccessor === other.mountAccessor && one.name === other.name;
