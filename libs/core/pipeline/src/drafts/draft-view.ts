import { encodeJson, parseFrozen, parseFrozenExactly } from '@coffer/core-api';
import type { StorageView } from '@coffer/sdk';

/** Records by their keys below the mount; undefined: there is none. */
type Records = ReadonlyMap<string, Uint8Array | undefined>;

/** What a handler sees of the store in another thread: the records that it was given, and its own writes. */
export class DraftView implements StorageView {
  readonly written = new Map<string, Uint8Array | undefined>();
  readonly #given: Records;

  constructor(given: Records) {
    this.#given = given;
  }

  /** @throws Error for a key that `Draftable.reads` does not name */
  get(key: string): Uint8Array | undefined {
    if (this.written.has(key)) return this.written.get(key);
    if (!this.#given.has(key)) throw new Error('a draft reads a record that it does not declare');
    return this.#given.get(key);
  }

  getJson<T>(key: string, numbers?: 'exact'): T | undefined {
    return this.getParsed(key, numbers === 'exact' ? parseFrozenExactly : parseFrozen) as T | undefined;
  }

  getParsed<T>(key: string, parse: (bytes: Uint8Array) => T): T | undefined {
    const bytes = this.get(key);
    return bytes && parse(bytes);
  }

  list(): never {
    throw new Error('a draft lists nothing');
  }

  keys(): never {
    return this.list();
  }

  put(key: string, value: Uint8Array): void {
    this.written.set(key, value);
  }

  putJson(key: string, value: unknown): void {
    this.put(key, encodeJson(value));
  }

  delete(key: string): void {
    this.written.set(key, undefined);
  }
}
