import { changedFolders } from '@coffer/core-records';
import type { AppliedBatch } from '@coffer/storage';
import type { NamedRecords } from './named-records.ts';
import type { IndexReader } from './reader.ts';

/**
 * What follows from all records of a kind in a namespace, kept until one of them changes. Strangers may ask for it, and
 * to look through a thousand records takes milliseconds.
 */
export class KnownRecords<T, K> {
  readonly #records: NamedRecords<T>;
  readonly #reader: IndexReader;
  readonly #make: (all: readonly (readonly [string, T])[]) => K;
  readonly #known = new Map<string, Promise<K>>();

  constructor(records: NamedRecords<T>, reader: IndexReader, make: (all: readonly (readonly [string, T])[]) => K) {
    this.#records = records;
    this.#reader = reader;
    this.#make = make;
  }

  /** @throws StorageError */
  async of(namespaceId: string): Promise<K> {
    const known = this.#known.get(namespaceId);
    if (known) return known;
    const made = this.#records.all(this.#reader, namespaceId).then(this.#make);
    // At once: a change that comes while the records are read has it made anew.
    this.#known.set(namespaceId, made);
    try {
      return await made;
    } catch (error) {
      if (this.#known.get(namespaceId) === made) this.#known.delete(namespaceId);
      throw error;
    }
  }

  applied({ keys, everything }: AppliedBatch): void {
    if (everything || changedFolders(keys).some((folder) => this.#records.hold(folder))) this.#known.clear();
  }
}
