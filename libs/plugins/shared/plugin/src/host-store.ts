import { encodeJson, parseFrozen } from '@coffer/core-records';
import { KeyedLock } from '@coffer/kernel';
import { STORAGE } from '@coffer/plugin-protocol';
import { badRequest } from '@coffer/sdk';
import { compareKeys, refuseKeys } from '@coffer/storage';
import type { AppliedListener, KeyRange, ListOptions, ParsingBackend, StorageError } from '@coffer/storage';
import type { WriteBatch, WriteOp, WriteResult } from '@coffer/storage';
import { PluginError } from './plugin.ts';
import type { Host } from './plugin.ts';

/** Holds a batch of several writes until all of them are done. */
export const JOURNAL_KEY = 'core/journal';

/** Values are base64; a deletion has none. */
type Journal = readonly { readonly key: string; readonly value?: string }[];

/**
 * The server's storage as a store with atomic batches. The protocol writes one key at a time, so a batch of several is
 * first stored whole in a journal entry, which is its commit. After a crash or a failed write, the journal is applied
 * again before anything is read. Reads and batches never overlap. All this holds because a mount has one process.
 */
export class HostStore implements ParsingBackend {
  readonly kind = 'plugin';
  readonly #host: Host;
  readonly #listeners = new Set<AppliedListener>();
  /** With one key: reads share the store, and a write has it alone. */
  readonly #lock = new KeyedLock();
  /** Undefined while a journal may be left. */
  #recovery: Promise<void> | undefined;
  #index = 0;

  constructor(host: Host) {
    this.#host = host;
  }

  get(key: string): Promise<Uint8Array | undefined> {
    return this.#read(() => this.#get(key));
  }

  async getParsed<T>(key: string, parse: (bytes: Uint8Array) => T): Promise<T | undefined> {
    const value = await this.get(key);
    return value && parse(value);
  }

  async list(prefix: string, { after, limit }: ListOptions = {}): Promise<string[]> {
    const names = await this.#read(() => this.#list(prefix));
    return names.filter((name) => after === undefined || compareKeys(name, after) > 0).slice(0, limit);
  }

  keys(range: KeyRange): Promise<string[]> {
    let shared = 0;
    while (shared < range.from.length && range.from[shared] === range.to[shared]) shared++;
    const folder = range.from.slice(0, range.from.slice(0, shared).lastIndexOf('/') + 1);
    return this.#read(() => this.#collect(folder, range, []));
  }

  /** The protocol has no ranges: this lists the folders that can hold keys of the range. */
  async #collect(folder: string, range: KeyRange, found: string[]): Promise<string[]> {
    const { from, to, limit = Number.POSITIVE_INFINITY } = range;
    for (const name of await this.#list(folder)) {
      const key = folder + name;
      if (found.length >= limit || compareKeys(key, to) >= 0) break;
      const isWithin = compareKeys(key, from) >= 0;
      if (!name.endsWith('/')) {
        if (isWithin) found.push(key);
      } else if (isWithin || from.startsWith(key)) await this.#collect(key, range, found);
    }
    return found;
  }

  /** @throws RequestError for a key that no server stores; PluginError, after which the outcome is unknown */
  async write({ ops: given }: WriteBatch): Promise<WriteResult> {
    // A journal with a key that the server rejects could never be applied.
    for (const { kind, key } of given) {
      const problem = kind === 'put' && problemOf(key);
      if (problem) throw badRequest(`the name ${problem}`);
    }
    const ops = given.filter(({ key }) => !problemOf(key));
    return this.#lock.run('', async () => {
      await this.#recovered();
      try {
        await this.#commit(ops);
      } catch (error) {
        this.#recovery = undefined;
        throw error;
      } finally {
        this.changed(ops.map(({ key }) => key));
      }
      return { index: this.#index };
    });
  }

  async #commit(ops: readonly WriteOp[]): Promise<void> {
    if (ops.length <= 1) return this.#apply(ops);
    const journal: Journal = ops.map((op) =>
      op.kind === 'put' ? { key: op.key, value: Buffer.from(op.value).toString('base64') } : { key: op.key },
    );
    const value = encodeJson(journal);
    await this.#apply([{ kind: 'put', key: JOURNAL_KEY, value }, ...ops, { kind: 'delete', key: JOURNAL_KEY }]);
  }

  #recovered(): Promise<void> {
    return (this.#recovery ??= this.#recover().catch((error: unknown) => {
      this.#recovery = undefined;
      throw error;
    }));
  }

  async #recover(): Promise<void> {
    const stored = await this.#get(JOURNAL_KEY);
    if (!stored) return;
    const ops = (parseFrozen(stored) as Journal).map(({ key, value }): WriteOp =>
      value === undefined ? { kind: 'delete', key } : { kind: 'put', key, value: Buffer.from(value, 'base64') },
    );
    await this.#apply([...ops, { kind: 'delete', key: JOURNAL_KEY }]);
  }

  #read<T>(work: () => Promise<T>): Promise<T> {
    return this.#lock.run('', () => this.#recovered().then(work), 'shared');
  }

  async #get(key: string): Promise<Uint8Array | undefined> {
    if (problemOf(key)) return undefined;
    const { entry } = checked('read', await this.#host(STORAGE.Get, { key }));
    return entry?.value;
  }

  async #list(prefix: string): Promise<string[]> {
    if (prefix !== '' && problemOf(prefix.slice(0, -1))) return [];
    return checked('list', await this.#host(STORAGE.List, { prefix })).keys.sort(compareKeys);
  }

  async #apply(ops: readonly WriteOp[]): Promise<void> {
    for (const op of ops)
      checked(
        'write',
        await (op.kind === 'put' ? this.#host(STORAGE.Put, { entry: op }) : this.#host(STORAGE.Delete, op)),
      );
  }

  /** Tells transactions and caches that these keys may have other values. */
  changed(keys: readonly string[]): void {
    const batch = { index: ++this.#index, keys };
    for (const listener of this.#listeners) listener(batch);
  }

  refuseSize(ops: readonly WriteOp[]): StorageError | undefined {
    return refuseKeys(ops, KEY_BYTES_MAX);
  }

  /** Every read goes to the server. */
  readBarrier(): undefined {
    return undefined;
  }

  subscribe(listener: AppliedListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  appliedIndex(): number {
    return this.#index;
  }

  async close(): Promise<void> {
    this.#listeners.clear();
    await this.#lock.run('', () => Promise.resolve(), 'shared');
  }
}

/** Within what the storage backends of both servers take, of which one keeps each segment in a file name. */
const KEY_BYTES_MAX = 700;
const SEGMENT_BYTES_MAX = 240;

/** Why a server may reject the key, or take it for another one. Undefined for a valid key. */
function problemOf(key: string): string | undefined {
  const segments = key.split('/');
  if (Buffer.byteLength(key) > KEY_BYTES_MAX || segments.some((each) => Buffer.byteLength(each) > SEGMENT_BYTES_MAX))
    return `is too long: a storage key has at most ${String(KEY_BYTES_MAX)} bytes, and ${String(SEGMENT_BYTES_MAX)} between slashes`;
  if (/\p{C}|(?! )\p{Z}/u.test(key)) return 'contains a character that does not print';
  if (key.includes('..') || segments.some((each) => each === '' || each === '.'))
    return 'contains "..", or a segment that is empty or "."';
  return undefined;
}

function checked<T extends { readonly error: string }>(what: string, reply: T): T {
  if (reply.error !== '') throw new PluginError(`the server failed to ${what} the plugin's storage: ${reply.error}`);
  return reply;
}
