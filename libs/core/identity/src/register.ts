import { mapInSlices } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { placeOf } from '@coffer/core-records';
import { EMPTY } from '@coffer/core-scheduler';
import { badRequest } from '@coffer/sdk';
import type { Page } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { encodeId, parseId, segment } from './records.ts';
import { addToTally, readTally } from './tally.ts';
import type { IndexReader, ParsedReader } from './reader.ts';

/** What has an id, and a name of its own in its namespace. */
export interface Registered {
  readonly id: string;
  readonly namespaceId: string;
  readonly name: string;
}

/** All entities, or all groups: by id and by name, in pages, and how many they are. The records lie elsewhere. */
export class Register {
  readonly #kind: string;

  constructor(kind: 'entity' | 'group') {
    this.#kind = kind;
  }

  idByName(reader: ParsedReader, namespaceId: string, name: string): MaybePromise<string | undefined> {
    return reader.getParsed(this.#names(namespaceId) + segment(name), parseId);
  }

  /**
   * Enters what is new, or has another name than `before`.
   *
   * @throws RequestError `bad-request` where another one has the name
   */
  async enter(tx: Transaction, one: Registered, before: Registered | undefined): Promise<void> {
    const { id, namespaceId, name } = one;
    const key = this.#names(namespaceId) + segment(name);
    const holder = await tx.getParsed(key, parseId);
    if (holder !== undefined && holder !== id) throw badRequest(`${this.#kind} name is already in use`);
    if (before) {
      const former = this.#names(namespaceId) + segment(before.name);
      if (former !== key) tx.delete(former);
    } else {
      tx.put(this.#ids(namespaceId) + id, EMPTY);
      await addToTally(tx, this.#counts(namespaceId), id, [1]);
    }
    if (holder === undefined) tx.put(key, encodeId(id));
  }

  async strike(tx: Transaction, { id, namespaceId, name }: Registered): Promise<void> {
    tx.delete(this.#names(namespaceId) + segment(name));
    tx.delete(this.#ids(namespaceId) + id);
    await addToTally(tx, this.#counts(namespaceId), id, [-1]);
  }

  async has(reader: IndexReader, namespaceId: string, id: string): Promise<boolean> {
    return (await reader.getParsed(this.#ids(namespaceId) + id, () => true)) ?? false;
  }

  /** Ids in the order of the names. `after` is a name. */
  async idsByName(reader: IndexReader, namespaceId: string, { after, ...page }: Page): Promise<readonly string[]> {
    const prefix = this.#names(namespaceId);
    const names = await reader.list(prefix, after === undefined ? page : { ...page, after: segment(after) });
    const ids = await mapInSlices(names, (name) => reader.getParsed(prefix + name, parseId));
    return ids.filter((id) => id !== undefined);
  }

  /** Ids in the order of the ids or of the names, `size` at a time. `after` is an id or a name accordingly. */
  async *batches(
    reader: IndexReader,
    namespaceId: string,
    order: 'id' | 'name',
    size: number,
    after?: string,
  ): AsyncGenerator<readonly string[]> {
    const prefix = order === 'id' ? this.#ids(namespaceId) : this.#names(namespaceId);
    let last = order === 'name' && after !== undefined ? segment(after) : after;
    do {
      const keys = await reader.list(prefix, { limit: size, ...(last === undefined ? {} : { after: last }) });
      const ids = order === 'id' ? keys : await mapInSlices(keys, (key) => reader.getParsed(prefix + key, parseId));
      yield ids.filter((id) => id !== undefined);
      last = keys.at(size - 1);
    } while (last !== undefined);
  }

  /** How many there are in a namespace. */
  async count(reader: IndexReader, namespaceId: string): Promise<number> {
    const [sum = 0] = await readTally(reader, this.#counts(namespaceId));
    return sum;
  }

  #names(namespaceId: string): string {
    return `${placeOf(namespaceId)}sys/identity/${this.#kind}-name/${namespaceId}/`;
  }

  #ids(namespaceId: string): string {
    return `${placeOf(namespaceId)}sys/identity/${this.#kind}-id/${namespaceId}/`;
  }

  #counts(namespaceId: string): string {
    return `${placeOf(namespaceId)}sys/identity/${this.#kind}-count/${namespaceId}/`;
  }
}
