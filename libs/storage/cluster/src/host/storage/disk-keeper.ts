import { assert, backoffMs, type CancelTimer, type Clock, type Log } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import { damagedDisk, verifyTables } from '../../disk/check-files.ts';
import { FolderMark } from '../../disk/folder-mark.ts';
import { isKept } from '../../disk/durable.ts';
import { LevelDisk } from '../../disk/level-disk.ts';
import { freeRoom, measureDisk, type DiskSizes } from './disk-sizes.ts';
import { DiskSpace } from './disk-space.ts';
import { replayLocally } from './replay.ts';

/** How long it waits before it opens a failed disk anew, at first and at most, in milliseconds. */
const RETRY_MS_MIN = 500;
const RETRY_MS_MAX = 5000;
/** A disk that was full is used again when so many bytes are free, or so large a part of it. */
const FREE_BYTES_MIN = 64 << 20;
const FREE_SHARE = 1 / 20;
/** How often the disk is measured, in milliseconds. */
const MEASURE_MS = 5000;
/** How often it looks whether the files are still there, in milliseconds. */
const LOOK_MS = 1000;
/** Verifying tables rests so long after each slice (256 KiB), in milliseconds. */
const VERIFY_REST_MS = 8;

export interface DiskKeeperHost {
  /** A disk that is open begins to fail; comes once until `reopened`. */
  failed(error: StorageError): void;
  /** After a failure the disk is open again. What it holds may be older than what was read from it before. */
  reopened(disk: LevelDisk): void;
}

/**
 * Keeps a node's disk open. After a write failed nothing that was in memory or in the page cache counts any more: the
 * disk is closed and opened anew, again and again until that succeeds. Damage is final until the process ends: what a
 * damaged disk lost, the vote among it, only an operator can judge.
 */
export class DiskKeeper {
  readonly space: DiskSpace;
  readonly #path: string;
  readonly #nodeId: string;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #host: DiskKeeperHost;
  #disk: LevelDisk | undefined;
  #failure: StorageError | undefined;
  #opened = false;
  #closed = false;
  #sizes: DiskSizes | undefined;
  #measuring: Promise<void> | undefined;
  #cancelMeasuring: CancelTimer | undefined;
  #looking: Promise<void> | undefined;
  #cancelLooking: CancelTimer | undefined;
  #mark: FolderMark | undefined;
  #recovering: Promise<void> | undefined;
  #verifying: Promise<void> | undefined;
  readonly #rests = new Set<() => void>();

  constructor(parts: {
    readonly path: string;
    readonly nodeId: string;
    readonly clock: Clock;
    readonly log: Log;
    readonly host: DiskKeeperHost;
    readonly reserveBytes?: number | undefined;
  }) {
    this.#path = parts.path;
    this.#nodeId = parts.nodeId;
    this.#clock = parts.clock;
    this.#log = parts.log;
    this.#host = parts.host;
    this.space = new DiskSpace({ ...parts, writtenBytes: () => this.#disk?.log.writtenBytes ?? 0 });
  }

  /** What is wrong with the disk, if anything. */
  get failure(): StorageError | undefined {
    return this.#failure;
  }

  /** The disk, while it is open; also after a failure, until it is opened anew. */
  get found(): LevelDisk | undefined {
    return this.#disk;
  }

  /** A few seconds old; undefined until it was measured. */
  get sizes(): DiskSizes | undefined {
    return this.#sizes;
  }

  /** @throws StorageError `closed`, or `disk` while it is being opened anew */
  get disk(): LevelDisk {
    if (this.#disk !== undefined) return this.#disk;
    if (this.#failure === undefined) throw new StorageError('closed', 'the storage is not open');
    throw new StorageError('disk', 'the disk of this node failed', { cause: this.#failure });
  }

  /** @throws StorageError `disk`, `corrupt` */
  async open(): Promise<void> {
    assert(!this.#opened, 'a node is opened once');
    this.#opened = true;
    this.#use(await this.#openNow(true));
    this.#cancelLooking = this.#clock.every(LOOK_MS, () => {
      void this.space.measure();
      this.#looking ??= this.#look().finally(() => {
        this.#looking = undefined;
      });
    });
    const measure = (): void => {
      this.#measuring ??= this.#measure().finally(() => {
        this.#measuring = undefined;
      });
    };
    this.#cancelMeasuring = this.#clock.every(MEASURE_MS, measure);
    measure();
  }

  /** The disk that is open fails, or shows damage. */
  fail(error: StorageError): void {
    if (this.#failure !== undefined || this.#closed) return;
    this.#failure = error;
    this.#host.failed(error);
    if (error.code === 'corrupt') {
      this.#log.error('the data on disk is corrupt; this node has stopped participating in the cluster', { error });
      return;
    }
    this.#log.error('the disk failed; storage will be reopened when it recovers', { error });
    this.#recovering = this.#recover();
  }

  /** @throws StorageError `disk` */
  async close(): Promise<void> {
    this.#closed = true;
    this.#cancelMeasuring?.();
    this.#cancelLooking?.();
    this.#wake();
    await this.#measuring;
    await this.#looking;
    await this.#recovering;
    await this.#verifying;
    const disk = this.#disk;
    this.#disk = undefined;
    if (disk === undefined) return;
    if (this.#failure !== undefined) {
      await this.#drop(disk);
      return;
    }
    if (disk.behind) await disk.commit({ entries: [] });
    await disk.close();
  }

  async #openNow(create: boolean): Promise<LevelDisk> {
    const disk = await LevelDisk.open(this.#path, this.#nodeId, create);
    try {
      await replayLocally(disk);
      this.#mark = await FolderMark.of(this.#path);
      await this.space.measure();
      return disk;
    } catch (error) {
      await this.#drop(disk);
      throw error;
    }
  }

  #use(disk: LevelDisk): void {
    this.#disk = disk;
    this.#failure = undefined;
    disk.compactWhile(
      () => this.space.needsCompaction,
      () => this.space.spareBytes,
    );
    disk.onFault((error) => {
      if (this.#disk === disk) this.fail(error);
    });
    this.#verifying = this.#verify(disk);
  }

  async #recover(): Promise<void> {
    let before: LevelDisk | undefined;
    for (let attempt = 0; !this.#closed; attempt++) {
      await this.#rest(backoffMs(attempt, RETRY_MS_MIN, RETRY_MS_MAX));
      if (this.#closed || !(await this.#hasRoom())) continue;
      await this.#verifying;
      const old = this.#disk;
      this.#disk = undefined;
      if (old !== undefined) {
        before = old;
        await this.#drop(old);
      }
      try {
        const disk = await this.#openNow(before?.identity === undefined);
        await this.#mustBeTheSame(disk, before);
        this.#use(disk);
        this.#log.info('the disk has recovered and storage was reopened', { applied: disk.applied });
        this.#host.reopened(disk);
        return;
      } catch (error) {
        if (!(error instanceof StorageError)) throw error;
        if (error.message !== this.#failure?.message) this.#log.error('failed to reopen storage', { error });
        this.#failure = error;
        if (error.code === 'corrupt') return;
      }
    }
  }

  /** @throws StorageError `corrupt` where the disk lost what it had said to be written */
  async #mustBeTheSame(disk: LevelDisk, before: LevelDisk | undefined): Promise<void> {
    if (before === undefined) return;
    if (isKept(before.durable, disk.durable) && disk.identity?.clusterId === before.identity?.clusterId) return;
    await this.#drop(disk);
    throw damagedDisk('the disk lost writes that had been synced');
  }

  /** Whether the disk is not full; where that cannot be told, opening it shows what is wrong. */
  async #hasRoom(): Promise<boolean> {
    try {
      const { freeBytes, totalBytes } = await freeRoom(this.#path);
      return freeBytes >= Math.min(FREE_BYTES_MIN, totalBytes * FREE_SHARE);
    } catch (error) {
      this.#log.debug('failed to read the free disk space', { error });
      return true;
    }
  }

  /** What is written to files that were deleted is on no disk, though nothing fails. */
  async #look(): Promise<void> {
    const disk = this.#disk;
    if (disk === undefined || this.#failure !== undefined) return;
    try {
      await this.#mark?.check();
    } catch (error) {
      if (!(error instanceof StorageError)) this.#log.debug('failed to check the storage directory', { error });
      else if (this.#disk === disk) this.fail(error);
    }
  }

  async #measure(): Promise<void> {
    const disk = this.#disk;
    try {
      if (disk !== undefined && this.#failure === undefined) this.#sizes = await measureDisk(this.#path, disk);
      const { freeBytes } = await freeRoom(this.#path);
      // Also of a disk that failed: its operator is making room.
      this.#sizes &&= { ...this.#sizes, diskFreeBytes: freeBytes };
    } catch (error) {
      this.#log.debug('failed to measure disk usage', { error });
    }
  }

  /** Closes a disk that failed: that this fails, too, says nothing new. */
  async #drop(disk: LevelDisk): Promise<void> {
    await disk
      .close()
      .catch((error: unknown) => this.#log.debug('failed to close storage after a disk failure', { error }));
  }

  /** Looks through the tables that were there for damage that reading would not show. */
  async #verify(disk: LevelDisk): Promise<void> {
    const current = (): boolean => !this.#closed && this.#disk === disk && this.#failure === undefined;
    try {
      await verifyTables(this.#path, disk.oldTables, async () => {
        await this.#rest(VERIFY_REST_MS);
        if (!current()) throw ENDED;
      });
    } catch (error) {
      if (error === ENDED || !current()) return;
      this.fail(error instanceof StorageError ? error : damagedDisk('a LevelDB table cannot be read', error));
    }
  }

  #rest(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        cancel();
        this.#rests.delete(done);
        resolve();
      };
      const cancel = this.#clock.after(ms, done);
      this.#rests.add(done);
      if (this.#closed) done();
    });
  }

  #wake(): void {
    for (const done of [...this.#rests]) done();
  }
}

/** Ends verifying when the disk is used no more. */
const ENDED = new Error('ended');
