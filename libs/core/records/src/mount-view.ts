import type { MountEntry } from '@coffer/core-api';
import { assert, isPromise } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { Page, ReadableView, StorageView } from '@coffer/sdk';
import type { KeyRange, Reader, Transaction } from '@coffer/storage';
import { encodeJson, parseFrozen, parseFrozenExactly } from './json-record.ts';

/** A reader that keeps parsed values beside the bytes (the barrier's cache). */
export interface ParsingReader extends Reader {
  getParsed(key: string, parse: (bytes: Uint8Array) => unknown): MaybePromise<unknown>;
}

/** Where a mount's keys begin in the store. */
export function storagePrefixOf(entry: Pick<MountEntry, 'table' | 'uuid'>): string {
  return entry.table === 'auth' ? `auth/${entry.uuid}/` : `logical/${entry.uuid}/`;
}

/** A mount's part of a store, for reading. */
export class ReadOnlyMountView implements ReadableView {
  protected readonly prefix: string;
  readonly #reader: ParsingReader;

  /** @param prefix the mount's storage prefix, ending with `/` */
  constructor(reader: ParsingReader, prefix: string) {
    this.#reader = reader;
    this.prefix = prefix;
  }

  get(key: string): MaybePromise<Uint8Array | undefined> {
    return this.#reader.get(this.prefix + key);
  }

  getJson<T>(key: string, numbers?: 'exact'): MaybePromise<T | undefined> {
    const parse = numbers === 'exact' ? parseFrozenExactly : parseFrozen;
    // What is stored was written by `putJson` of the same collection: its type is the caller's contract.
    return this.#reader.getParsed(this.prefix + key, parse) as MaybePromise<T | undefined>;
  }

  getParsed<T>(key: string, parse: (bytes: Uint8Array) => T): MaybePromise<T | undefined> {
    return this.#reader.getParsed(this.prefix + key, parse) as MaybePromise<T | undefined>;
  }

  list(prefix: string, page?: Page): MaybePromise<string[]> {
    return this.#reader.list(this.prefix + prefix, page);
  }

  keys(range: KeyRange): MaybePromise<string[]> {
    const { prefix } = this;
    const found = this.#reader.keys({ ...range, from: prefix + range.from, to: prefix + range.to });
    const relative = (keys: string[]): string[] => keys.map((key) => key.slice(prefix.length));
    return isPromise(found) ? found.then(relative) : relative(found);
  }
}

/** The same within a request's transaction. */
export class MountView extends ReadOnlyMountView implements StorageView {
  readonly #transaction: Transaction;

  constructor(transaction: Transaction, prefix: string) {
    super(transaction, prefix);
    this.#transaction = transaction;
  }

  /** The whole store, in the same transaction: for what lies beside a mount's own keys. */
  static storeOf(view: StorageView): Transaction {
    assert(view instanceof MountView, 'the view is that of a request or transaction');
    return view.#transaction;
  }

  put(key: string, value: Uint8Array): void {
    this.#transaction.put(this.prefix + key, value);
  }

  putJson(key: string, value: unknown): void {
    this.#transaction.put(this.prefix + key, encodeJson(value));
  }

  delete(key: string): void {
    this.#transaction.delete(this.prefix + key);
  }
}
