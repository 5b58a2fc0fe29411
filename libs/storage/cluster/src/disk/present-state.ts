import { setImmediate } from 'node:timers/promises';
import { forEachSharing } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { KeyRange, ListOptions, StorageError, WriteOp } from '@coffer/storage';
import { damagedDisk } from './check-files.ts';
import { damagedKeys } from './integrity/damaged-keys.ts';
import { checksumOf, type Digest } from './integrity/digest.ts';
import type { KeyIndex } from './integrity/key-index.ts';
import { listKeys, listNames } from './integrity/listing.ts';
import type { LogBatch } from './log-store.ts';
import type { Level } from './open-level.ts';
import { Overlay } from './overlay.ts';
import type { SpaceKeeper } from './space-keeper.ts';
import { below } from './state-roots.ts';

/** Changes that are added to a batch between two chances for other work: a few milliseconds. */
const CHANGES_PER_SLICE = 1024;

/**
 * The state that counts now: what of it is in LevelDB, below a prefix, and over that what was applied since
 * (`Overlay`). Its `KeyIndex` follows the log, never the disk: it answers lists and absence, and checks each value.
 */
export class PresentState {
  readonly #db: Level;
  readonly #space: SpaceKeeper;
  readonly #failed: (error: unknown) => StorageError;
  readonly #overlay = new Overlay();
  #prefix: string;
  #index: KeyIndex;

  /** @param parts.failed is told why a read failed, and returns what is to be thrown */
  constructor(parts: {
    readonly db: Level;
    readonly space: SpaceKeeper;
    readonly failed: (error: unknown) => StorageError;
    readonly prefix: string;
    readonly index: KeyIndex;
  }) {
    this.#db = parts.db;
    this.#space = parts.space;
    this.#failed = parts.failed;
    this.#prefix = parts.prefix;
    this.#index = parts.index;
  }

  /** Of all that was applied. */
  get digest(): Digest {
    return this.#index.digest;
  }

  /** Where its keys in LevelDB begin. */
  get prefix(): string {
    return this.#prefix;
  }

  /** @throws StorageError `corrupt`, `disk` */
  get(key: string): Uint8Array | undefined {
    const laid = this.#overlay.get(key);
    if (laid !== undefined) return laid.value;
    const checksum = this.#index.get(key);
    if (checksum === undefined) return undefined;
    try {
      const value = this.#read(key, checksum) ?? this.#read(key, checksum);
      if (value === undefined) throw damagedDisk('a record is missing, or does not match its checksum');
      return value;
    } catch (error) {
      throw this.#failed(error);
    }
  }

  #read(key: string, checksum: number): Uint8Array | undefined {
    const value = this.#db.getSync(this.#prefix + key);
    return value && checksumOf(key, value) === checksum ? value : undefined;
  }

  /** See `damagedKeys`. */
  async damagedKeys(folder: string): Promise<readonly string[]> {
    const unwritten = this.#overlay.keys();
    const index = this.#index;
    const keys = await damagedKeys(folder, this.#prefix, index);
    return index === this.#index ? keys.filter((key) => !unwritten.has(key)) : this.damagedKeys(folder);
  }

  /** Lists yield first: a caller that pages does not block the event loop, and gets the newest keys. */
  async list(prefix: string, options: ListOptions): Promise<string[]> {
    await setImmediate();
    return listNames(this.#index, prefix, options);
  }

  async keys(range: KeyRange): Promise<string[]> {
    await setImmediate();
    return listKeys(this.#index, range);
  }

  /** See `LevelDisk.stateBytes`. */
  bytes(): Promise<number> {
    const { gte, lt } = below(this.#prefix);
    return this.#db.approximateSize(gte, lt);
  }

  /** Visible to `get` at once. */
  apply(ops: readonly WriteOp[]): void {
    for (const op of ops) {
      if (op.kind === 'put') {
        this.#overlay.put(op.key, op.value);
        this.#index.set(op.key, checksumOf(op.key, op.value));
        this.#space.wrote(op.key.length + op.value.length);
      } else {
        this.#overlay.delete(op.key);
        this.#index.delete(op.key);
        this.#space.deleted(op.key);
      }
    }
  }

  /** Gives a batch all that was applied before this call; `written` says when it is on disk. */
  handOver(batch: LogBatch): MaybePromise<void> {
    const prefix = this.#prefix;
    return forEachSharing(
      this.#overlay.take(),
      ([key, { value }]) => (value === undefined ? batch.del(prefix + key) : batch.put(prefix + key, value)),
      CHANGES_PER_SLICE,
    );
  }

  /** The batch that was handed everything is on disk. */
  written(): void {
    this.#overlay.taken();
  }

  /** Another state counts from now on. @param pending what of it is not in LevelDB yet */
  replace(prefix: string, index: KeyIndex, pending: Iterable<readonly [string, Uint8Array]> = []): void {
    this.#prefix = prefix;
    this.#index = index;
    this.#overlay.clear();
    for (const [key, value] of pending) this.#overlay.put(key, value);
  }
}
