import type { Log } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import { isTable, isWal } from '../../disk/check-files.ts';
import { folderBytes, freeRoom } from './disk-sizes.ts';

/** The default reserve: LevelDB's largest compaction fits into half of it. A small volume reserves a share instead. */
const RESERVE_BYTES_MAX = 512 << 20;
const RESERVE_SHARE = 1 / 3;
/** A byte of the Raft log is stored again in the state, and passes through LevelDB's write-ahead log. */
export const WRITE_AMPLIFICATION = 3;
/** Free space is measured again as soon as the log has grown by this much. */
const UNMEASURED_BYTES_MAX = 1 << 20;

/* Multiples of the reserve. */
const LOG_SHARE = 1 / 8;
/** Garbage is collected before it causes a rejected write. */
const COMPACT_BELOW = 3 / 2;
/** With less, a compaction or a snapshot could fill the disk, which would stop reads too. */
const WORKING_SPACE = 1 / 2;

/** The space on one node's volume. */
export interface SpaceReport {
  /** As measured, less an estimate of what was written since. */
  readonly freeBytes: number;
  /** Growth is rejected where it would leave less. */
  readonly reserveBytes: number;
  /** Other files leave less than the reserve, however little the node stores. */
  readonly isFilledByOthers: boolean;
}

export const defaultReserveBytes = (totalBytes: number): number =>
  Math.floor(Math.min(RESERVE_BYTES_MAX, totalBytes * RESERVE_SHARE));

interface Measurement {
  readonly freeBytes: number;
  readonly totalBytes: number;
  /** Of LevelDB's data, without other files in its directory. Infinity above the reserve, where it is not needed. */
  readonly ownBytes: number;
  /** `DiskSpaceDeps.writtenBytes` when the measurement began. */
  readonly writtenBytes: number;
}

export interface DiskSpaceDeps {
  readonly path: string;
  /** `min_free_space`; undefined for the default. */
  readonly reserveBytes?: number | undefined;
  readonly log: Log;
  /** See `LogStore.writtenBytes`. */
  readonly writtenBytes: () => number;
}

/** Tracks the free space of the storage volume, also between two measurements. */
export class DiskSpace {
  readonly #deps: DiskSpaceDeps;
  #last: Measurement | undefined;
  #measuring: Promise<void> | undefined;
  #isLow = false;

  constructor(deps: DiskSpaceDeps) {
    this.#deps = deps;
  }

  /** Undefined where the file system does not report its size. */
  report(): SpaceReport | undefined {
    const last = this.#last;
    if (!last) return undefined;
    const unmeasured = Math.max(0, this.#deps.writtenBytes() - last.writtenBytes);
    if (unmeasured > UNMEASURED_BYTES_MAX) void this.measure();
    const reserveBytes = this.#reserveOf(last.totalBytes);
    return {
      freeBytes: Math.max(0, last.freeBytes - unmeasured * WRITE_AMPLIFICATION),
      reserveBytes,
      isFilledByOthers: last.freeBytes + last.ownBytes < reserveBytes,
    };
  }

  /** The log holds deleted data too, so a small volume gets a short one. */
  get logBytesMax(): number {
    return this.#last ? defaultReserveBytes(this.#last.totalBytes) * LOG_SHARE : Infinity;
  }

  /** Free space above the reserve; negative within it. */
  get spareBytes(): number {
    const report = this.report();
    return report ? report.freeBytes - report.reserveBytes : Infinity;
  }

  /** Whether all garbage should be compacted away now. */
  get needsCompaction(): boolean {
    if (!this.#last) return false;
    const { freeBytes, totalBytes, ownBytes } = this.#last;
    const isScarce = freeBytes < this.#reserveOf(totalBytes) * COMPACT_BELOW;
    return isScarce && freeBytes > Math.min(ownBytes, this.#workingBytes(totalBytes));
  }

  /** Passes a snapshot on for as long as it fits. @throws StorageError `too-large` */
  async *whileFitting(contents: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    let bytes = 0;
    for await (const chunk of contents) {
      bytes += chunk.length;
      await this.measure();
      if (
        this.#last &&
        this.#last.freeBytes < Math.min(bytes * WRITE_AMPLIFICATION, this.#workingBytes(this.#last.totalBytes))
      )
        throw new StorageError('too-large', 'the disk is too full for a snapshot from the leader');
      yield chunk;
    }
  }

  /** Joins a measurement that is under way. Never rejects. */
  measure(): Promise<void> {
    return (this.#measuring ??= this.#measure().finally(() => {
      this.#measuring = undefined;
    }));
  }

  async #measure(): Promise<void> {
    const { path, log } = this.#deps;
    const writtenBytes = this.#deps.writtenBytes();
    try {
      const { freeBytes, totalBytes } = await freeRoom(path);
      const reserveBytes = this.#reserveOf(totalBytes);
      const isLow = totalBytes > 0 && freeBytes < reserveBytes;
      const ownBytes = isLow ? await folderBytes(path, (name) => isTable(name) || isWal(name)) : Infinity;
      this.#last = totalBytes > 0 ? { freeBytes, totalBytes, ownBytes, writtenBytes } : undefined;
      if (isLow && !this.#isLow) log.warn('the disk is nearly full', { freeBytes, totalBytes, reserveBytes });
      if (!isLow && this.#isLow) log.info('the disk is no longer nearly full', { freeBytes });
      this.#isLow = isLow;
    } catch (error) {
      if (this.#last) log.warn('failed to measure free disk space; no reserve is kept meanwhile', { error });
      this.#last = undefined;
    }
  }

  #reserveOf(totalBytes: number): number {
    return this.#deps.reserveBytes ?? defaultReserveBytes(totalBytes);
  }

  #workingBytes(totalBytes: number): number {
    return Math.min(this.#reserveOf(totalBytes), defaultReserveBytes(totalBytes)) * WORKING_SPACE;
  }
}
