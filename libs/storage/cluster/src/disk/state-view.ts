import { assert } from '@coffer/kernel';
import type { AbstractSnapshot } from 'abstract-level';
import type { LogIndex } from 'raft-ts';
import { damagedDisk } from './check-files.ts';
import { readControlRecords, type ControlRecords } from './integrity/control-records.ts';
import { checksumOf, digestText, mixed, sameDigest, type Digest } from './integrity/digest.ts';
import { INDEXED_KEY_BYTES_MAX } from './integrity/key-block.ts';
import type { KeyIndex } from './integrity/key-index.ts';
import { CHUNK_KEYS, LogStore } from './log-store.ts';
import type { Members } from './members.ts';
import type { DiskMeta } from './meta.codec.ts';
import { levelError, type Level } from './open-level.ts';
import { PAGE_BYTES, PAGE_RECORDS, readRange } from './read-range.ts';
import type { StateRecord } from './restore.codec.ts';
import { below, statePrefix } from './state-roots.ts';

export interface ViewHost {
  /** A batch that is known to have been synced. */
  readonly batchMin: number;
  /** Is told why reading failed, and returns what is to be thrown. */
  readonly failed?: (error: unknown) => Error;
  readonly closed?: () => void;
}

/** The keys of the present state, and of a restore in progress. */
export interface StateIndexes {
  readonly state: KeyIndex;
  readonly restore: KeyIndex;
}

const readingFailed = (error: unknown): Error => levelError('the disk could not be read', error);

/**
 * The database as it was at one moment (a LevelDB snapshot), while writes go on. All of it is checked against the
 * integrity record: every method throws StorageError `corrupt` or `disk`.
 */
export class StateView {
  readonly control: ControlRecords;
  readonly #db: Level;
  readonly #snapshot: AbstractSnapshot;
  readonly #failed: (error: unknown) => Error;
  readonly #closed: (() => void) | undefined;

  constructor(db: Level, { batchMin, failed = readingFailed, closed }: ViewHost) {
    this.#db = db;
    this.#failed = failed;
    this.#closed = closed;
    const snapshot = db.snapshot();
    this.#snapshot = snapshot;
    try {
      this.control = readControlRecords((key) => db.getSync(key, { snapshot }), batchMin);
    } catch (error) {
      snapshot.close().catch(failed);
      throw failed(error);
    }
  }

  get meta(): DiskMeta {
    return this.control.meta;
  }

  get members(): Members {
    return this.control.members;
  }

  /** All records in the order of their keys; the same pages each time. They are verified only once it has ended. */
  pages(index?: KeyIndex): AsyncGenerator<StateRecord[]> {
    return this.#pages(this.meta.root, this.control.expected?.state, index);
  }

  /** What a restore that is under way has brought so far. */
  stagedPages(index?: KeyIndex): AsyncGenerator<StateRecord[]> {
    assert(this.meta.restore !== undefined, 'a restore is in progress');
    return this.#pages(this.meta.restore.attempt, this.control.expected?.restore, index);
  }

  /**
   * Reads the log and all states.
   *
   * @param options.pause follows each page; throws to end it
   * @param options.indexes empty indexes, which take the keys
   */
  async verify(options: { pause?: () => Promise<void>; indexes?: StateIndexes } = {}): Promise<LogStore> {
    const { pause, indexes } = options;
    const db = this.#db;
    const log = new LogStore((key) => readChunk(db, key), this.meta.cut, this.meta.cutTerm);
    const parts: AsyncIterator<unknown>[] = [this.#load(log), this.pages(indexes?.state)];
    if (this.meta.restore) parts.push(this.stagedPages(indexes?.restore));
    for (const part of parts) while (!(await part.next()).done) await pause?.();
    return log;
  }

  async *#load(log: LogStore): AsyncGenerator<void> {
    const { meta, expected } = this.control;
    try {
      for await (const chunks of readRange(this.#db, CHUNK_KEYS, this.#snapshot)) {
        for (const [key, value] of chunks) log.load(value, key);
        yield;
      }
      const last = log.lastIndex();
      if (meta.applied > last || meta.applied < meta.cut)
        throw damagedDisk('the Raft log ends before the applied index');
      // It may be ahead: an earlier release appends entries without changing any other record.
      if (expected && ((log.term(last) ?? 0) - expected.lastTerm || last - expected.lastIndex) < 0)
        throw damagedDisk('the end of the Raft log is missing');
    } catch (error) {
      throw this.#failed(error);
    }
  }

  async *#pages(root: LogIndex, expected: Digest | undefined, index?: KeyIndex): AsyncGenerator<StateRecord[]> {
    const prefix = statePrefix(this.meta.generation, root);
    const found = { records: 0, sum: 0 };
    const append = index?.appender();
    let page: StateRecord[] = [];
    let bytes = 0;
    try {
      for await (const records of readRange(this.#db, below(prefix), this.#snapshot)) {
        for (const [storedKey, value] of records) {
          if (bytes >= PAGE_BYTES || page.length === PAGE_RECORDS) {
            yield page;
            page = [];
            bytes = 0;
          }
          const key = storedKey.slice(prefix.length);
          if (!storedKey.startsWith(prefix) || key.length * 3 > INDEXED_KEY_BYTES_MAX)
            throw damagedDisk('a key is invalid');
          const checksum = checksumOf(key, value);
          if (append && !append(key, checksum)) throw damagedDisk('its keys are out of order');
          found.records++;
          found.sum = (found.sum + mixed(checksum)) >>> 0;
          page.push([key, value]);
          bytes += storedKey.length + value.length;
        }
      }
      if (expected && !sameDigest(found, expected))
        throw damagedDisk(`its records have the digest ${digestText(found)} instead of ${digestText(expected)}`);
    } catch (error) {
      throw this.#failed(error);
    }
    if (page.length > 0) yield page;
  }

  async close(): Promise<void> {
    await this.#snapshot.close();
    this.#closed?.();
  }
}

function readChunk(db: Level, key: string): Uint8Array | undefined {
  try {
    return db.getSync(key);
  } catch (error) {
    throw readingFailed(error);
  }
}

/** Reads a whole database once; see `StateView.verify`. */
export async function verifyDatabase(
  db: Level,
  host: ViewHost,
  options?: Parameters<StateView['verify']>[0],
): Promise<ControlRecords & { readonly log: LogStore }> {
  const view = new StateView(db, host);
  try {
    return { ...view.control, log: await view.verify(options) };
  } finally {
    await view.close();
  }
}
