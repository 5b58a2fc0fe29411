import type { SerialQueue } from '@coffer/kernel';
import type { StorageError } from '@coffer/storage';
import { verifyTables } from './check-files.ts';
import type { FileWatch } from './files/file-watch.ts';
import type { Progress } from './files/verify-files.ts';
import type { BatchWriter } from './integrity/batch-writer.ts';
import type { Found } from './load-disk.ts';
import { isFault, levelError, type Level } from './open-level.ts';
import { buildDatabase, copyRecords } from './rebuild.ts';
import { StateView, type ViewHost } from './state-view.ts';

export interface OpenedDatabase {
  readonly path: string;
  readonly db: Level;
  readonly files: FileWatch;
  readonly synced: Progress;
}

/** Verifies an open database, and reports the faults that reads find. */
export class DiskChecks {
  readonly files: FileWatch;
  /** What could not be checked when it was opened: the records (`Found.isBaseline`), or whether all are there. */
  readonly unchecked: 'records' | 'completeness' | undefined;
  readonly #path: string;
  readonly #db: Level;
  readonly #writer: BatchWriter;
  readonly #writes: SerialQueue;
  readonly #views = new Set<StateView>();
  #onFault: (error: StorageError) => void = () => undefined;

  constructor({ path, db, files, synced }: OpenedDatabase, { writer, isBaseline }: Found, writes: SerialQueue) {
    this.files = files;
    this.unchecked = isBaseline ? 'records' : !synced.isCurrent && writer.batch > 0 ? 'completeness' : undefined;
    this.#path = path;
    this.#db = db;
    this.#writer = writer;
    this.#writes = writes;
  }

  /** See `IntegrityRecord.batch`. */
  get syncedBatch(): number {
    return this.#writer.batch;
  }

  get hasViews(): boolean {
    return this.#views.size > 0;
  }

  /** Tells what goes wrong outside of a commit: reads that fail, space that cannot be cleared. One listener. */
  onFault(listener: (error: StorageError) => void): void {
    this.#onFault = listener;
  }

  report(error: StorageError): void {
    this.#onFault(error);
  }

  /** Reports the failure if the disk caused it. @returns what the reader is to throw */
  readFailed(error: unknown): StorageError {
    const failure = levelError('the disk could not be read', error);
    if (isFault(error)) this.report(failure);
    return failure;
  }

  /** The caller closes it. */
  view(): StateView {
    return this.#view({ failed: (error) => this.readFailed(error) });
  }

  /**
   * Reads every table and every record. The tables come first, because LevelDB may abort on a damaged one.
   *
   * @param pause follows each slice; throws to end it
   * @throws StorageError `corrupt`, `disk`, which it does not report; errors of the file system
   */
  async scrub(pause: () => Promise<void>): Promise<void> {
    await verifyTables(this.#path, this.files.tables().keys(), pause);
    const view = this.#view({});
    await view.verify({ pause }).finally(() => view.close());
  }

  /**
   * Copies the database while this process still has its lost files open. It takes no more writes.
   *
   * @throws StorageError `corrupt` if the copy is incomplete, `disk`
   */
  rebuild(): Promise<void> {
    return this.#writes.take(async () => {
      this.#writer.stop();
      await buildDatabase(this.#path, async (copy) => {
        await copyRecords(this.#db, copy);
        return { batch: this.syncedBatch };
      });
    });
  }

  #view(host: Pick<ViewHost, 'failed'>): StateView {
    const closed = (): void => void this.#views.delete(view);
    const view: StateView = new StateView(this.#db, { ...host, batchMin: this.syncedBatch, closed });
    this.#views.add(view);
    return view;
  }
}
