import { LogGate, assert, backoffMs, type CancelTimer, type Clock, type Log } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import { damagedDisk } from '../../disk/check-files.ts';
import { isKept } from '../../disk/durable.ts';
import { LostFileError } from '../../disk/files/file-watch.ts';
import { LevelDisk } from '../../disk/level-disk.ts';
import { finishRebuild, levelError } from '../../disk/open-level.ts';
import { Scrubber } from '../integrity/scrubber.ts';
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

export interface DiskKeeperHost {
  /** A disk that is open begins to fail; comes once until `reopened`. */
  failed(error: StorageError): void;
  /** After a failure the disk is open again. What it holds may be older than what was read from it before. */
  reopened(disk: LevelDisk): void;
  /** See `RaftNodeParts.restoreFiles`. */
  readonly restoreFiles?: (() => Promise<void>) | undefined;
}

/**
 * Keeps a node's disk open. After a write failed nothing that was in memory or in the page cache counts any more: the
 * disk is closed and opened anew, again and again until that succeeds. A lost log or vote is final until the process
 * ends: only an operator can judge that. Damaged records leave the disk in use: see `Scrubber`.
 */
export class DiskKeeper {
  readonly space: DiskSpace;
  readonly scrubber: Scrubber;
  readonly #logGate: LogGate;
  readonly #path: string;
  readonly #nodeId: string;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #host: DiskKeeperHost;
  #disk: LevelDisk | undefined;
  /** The one that failed, while it is being reopened. */
  #former: LevelDisk | undefined;
  #failure: StorageError | undefined;
  #opened = false;
  #closed = false;
  #sizes: DiskSizes | undefined;
  #measuring: Promise<void> | undefined;
  #cancelMeasuring: CancelTimer | undefined;
  #looking: Promise<void> | undefined;
  #cancelLooking: CancelTimer | undefined;
  #lostFiles = 0;
  #recovering: Promise<void> | undefined;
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
    this.scrubber = new Scrubber({
      ...parts,
      scrub: async (pause) => (await this.#checkFiles(true)).checks.scrub(pause),
    });
    this.#logGate = new LogGate(parts.clock);
  }

  /** How often a file was lost and rewritten, since the start of the process. */
  get lostFiles(): number {
    return this.#lostFiles;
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

  /** Also while the disk is being reopened: the last that were known. @throws StorageError `closed` */
  get members(): LevelDisk['members'] {
    return (this.#former ?? this.disk).members;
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

  /** The disk that is open fails, or has lost what Raft needs. */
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
    await this.scrubber.stop();
    const disk = this.#disk;
    if (disk === undefined) return;
    try {
      await disk.stop();
      if (this.#failure === undefined) await this.#finish(disk);
      if ((await this.#rebuildIfLost()) && this.#failure?.code !== 'corrupt')
        await this.#host
          .restoreFiles?.()
          .catch((error: unknown) => this.#log.warn('failed to update the storage directory', { error }));
    } finally {
      this.#disk = undefined;
      await (this.#failure === undefined ? disk.close() : this.#drop(disk));
    }
    await finishRebuild(this.#path);
  }

  /** The last chance to notice a lost file. */
  async #finish(disk: LevelDisk): Promise<void> {
    if (disk.behind) await disk.commit({ entries: [] });
    try {
      await this.#checkFiles(true);
      await disk.checks.files.finish(disk.checks.syncedBatch);
    } catch (error) {
      if (error instanceof StorageError) this.#failure = error;
      this.#log.error('the storage directory failed its check at shutdown', { error });
    }
  }

  async #openNow(create: boolean): Promise<LevelDisk> {
    const disk = await LevelDisk.open(this.#path, this.#nodeId, create);
    try {
      await replayLocally(disk);
      await this.space.measure();
      return disk;
    } catch (error) {
      await this.#drop(disk);
      throw error;
    }
  }

  #use(disk: LevelDisk): void {
    this.#disk = disk;
    this.#former = undefined;
    this.#failure = undefined;
    disk.compactWhile(
      () => this.space.needsCompaction,
      () => this.space.spareBytes,
    );
    disk.checks.onFault((error) => {
      if (this.#disk !== disk) return;
      // A record that cannot be read breaks no promise that this node has made to Raft.
      if (error.code === 'corrupt') this.scrubber.report(error);
      else this.fail(error);
    });
    this.scrubber.start();
    if (disk.checks.unchecked === 'records')
      this.#log.info('an earlier release wrote this data; its records are verified by checksum from now on');
    if (disk.checks.unchecked === 'completeness')
      this.#log.warn('the latest writes may be missing: the file SYNCED is lost, or an earlier release has run since');
  }

  async #recover(): Promise<void> {
    for (let attempt = 0; !this.#closed; attempt++) {
      await this.#rest(backoffMs(attempt, RETRY_MS_MIN, RETRY_MS_MAX));
      if (this.#closed || !(this.#failure instanceof LostFileError || (await this.#hasRoom()))) continue;
      await this.scrubber.stop();
      const mayClose = await this.#rebuildIfLost();
      if (this.#failure?.code === 'corrupt') return;
      if (!mayClose) continue;
      const old = this.#disk;
      this.#disk = undefined;
      if (old !== undefined) {
        this.#former = old;
        await this.#drop(old);
      }
      try {
        const disk = await this.#openNow(this.#former?.identity === undefined);
        await this.#mustBeTheSame(disk, this.#former);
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

  /** What is written to files that were deleted is on no disk, though nothing fails. @throws as `FileWatch.check` */
  async #checkFiles(isThorough: boolean): Promise<LevelDisk> {
    if (this.#failure !== undefined) throw this.#failure;
    const { disk } = this;
    try {
      const file = await disk.checks.files.check(isThorough);
      if (file === undefined) return disk;
      this.#lostFiles++;
      this.#log.error(
        'the write-ahead log was deleted or changed, and has been rewritten; check for log cleanup jobs',
        { file },
      );
      return disk;
    } catch (error) {
      if (error instanceof StorageError && this.#disk === disk) this.fail(error);
      throw error;
    }
  }

  async #look(): Promise<void> {
    if (this.#failure !== undefined) return;
    this.scrubber.tick();
    try {
      const { checks } = await this.#checkFiles(false);
      await checks.files.record(checks.syncedBatch);
      await this.#host.restoreFiles?.();
    } catch (error) {
      if (this.#failure === undefined && this.#logGate.opens('files'))
        this.#log.warn('failed to check the storage directory, or to update its files', { error });
    }
  }

  /** @returns whether the disk may be closed: only this process can still read the files that were lost */
  async #rebuildIfLost(): Promise<boolean> {
    if (this.#failure?.code !== 'disk' || this.#disk === undefined) return true;
    const { checks } = this.#disk;
    // Also after another failure: a full disk is when people delete logs.
    const loss: unknown = await checks.files.checkBeforeClosing().catch((error: unknown) => error);
    if (loss instanceof LostFileError) this.#failure = loss;
    // If the directory cannot be checked, opening it again shows why.
    else if (loss === undefined || !(this.#failure instanceof LostFileError)) return true;
    try {
      if (loss !== this.#failure) throw levelError('the storage directory cannot be read', loss);
      await checks.rebuild();
      this.#lostFiles++;
      this.#log.warn('rebuilt the database after the loss of a file; all records verified');
      return true;
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      if (error.code === 'corrupt') this.#failure = error;
      if (this.#logGate.opens(error.code))
        this.#log.error('failed to rebuild the database after the loss of a file: it will not open again', { error });
      return false;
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
