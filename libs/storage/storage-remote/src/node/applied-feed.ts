import type { Clock, Log } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import type { AppliedBatch, AppliedListener, Epoch } from '@coffer/storage';
import { closedError } from '../closed-error.ts';
import type { FedGroup, Feed, Head } from '../remote-store.ts';

/** As `RemoteStore.feed`. */
type ReadFeed = (after: number) => Promise<Feed>;

interface Waiter {
  readonly index: number;
  readonly resolve: () => void;
  readonly reject: (error: StorageError) => void;
}

/**
 * How far this node has heard of what was written. What it has yet to tell of is not shown to anybody: reads that are
 * ahead of it wait here.
 */
export class AppliedFeed {
  readonly #log: Log;
  readonly #clock: Clock;
  readonly #listeners = new Set<AppliedListener>();
  #waiters: Waiter[] = [];
  #index = 0;
  /** The epoch of the newest head that is known to continue what was announced. */
  #epoch: Epoch = 0;
  /** The newest group that was announced; undefined where that is not known, as after a reload. */
  #last: Pick<FedGroup, 'id' | 'first'> | undefined;
  #closed = false;
  #wentBack = false;

  constructor(clock: Clock, log: Log) {
    this.#clock = clock;
    this.#log = log;
  }

  get index(): number {
    return this.#index;
  }

  /** The epoch whose history was announced. Within it, each index names one state. */
  get epoch(): Epoch {
    return this.#epoch;
  }

  /** Whether the storage was older at some time than what this node had read of it already. */
  get wentBack(): boolean {
    return this.#wentBack;
  }

  /** Where this node begins: nobody has read anything yet. @throws what `readFeed` throws */
  async begin({ epoch, index }: Head, readFeed: ReadFeed): Promise<void> {
    this.#index = index;
    this.#epoch = epoch;
    if (index > 0) this.#last = (await readFeed(index - 1)).groups[0];
  }

  subscribe(listener: AppliedListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Tells a group's batches, of which some may be known already. @param first index of the first one */
  tell(id: string, first: number, batches: readonly (readonly string[])[]): void {
    for (const [at, keys] of batches.entries()) {
      const index = first + at;
      if (index <= this.#index) continue;
      this.#last = { id, first };
      this.#advance({ index, keys });
    }
    this.#wake();
  }

  /**
   * Reloads everything unless the store still has the newest group that was announced. Between two polls, a restore may
   * have taken the index back, and other writes forward again. Those have a new epoch, so this must precede `follow`
   * only for a head of another epoch.
   *
   * @param since as for `follow`
   * @throws what `readFeed` throws
   */
  async checkHistory(since: number, head: Head, readFeed: ReadFeed): Promise<void> {
    const last = this.#last;
    if (last && head.index >= since) {
      const [stored] = (await readFeed(last.first - 1)).groups;
      if (stored === undefined) this.#skipGap(head.index);
      else if (stored.id !== last.id) this.#rollBack(since, head.index);
    } else if (since > 0 && head.index >= since) {
      this.#log.info('the change feed cannot confirm the state of the former epoch; reloading all data');
      this.#replace(head.index);
    }
    this.#epoch = head.epoch;
  }

  /**
   * What the store says has happened; where that cannot be told one by one, everything has changed.
   *
   * @param since the index that was asked for: it had been told before the question
   */
  follow(since: number, { head, groups }: Feed): void {
    if (head.index < since) {
      this.#rollBack(since, head.index);
      return;
    }
    let next = since + 1;
    for (const { id, first, batches } of groups) {
      if (batches === undefined) {
        this.#log.error('an entry of the change feed cannot be read; reloading all data', { index: first });
        this.#replace(head.index);
        return;
      }
      const last = first + batches.length - 1;
      if (first > next || last > head.index) break;
      this.tell(id, first, batches);
      next = last + 1;
    }
    if (next > since + 1 || head.index <= this.#index) return;
    this.#skipGap(head.index);
  }

  #rollBack(from: number, to: number): void {
    this.#wentBack = true;
    this.#log.error('storage was rolled back, as by restoring a backup; reloading all data', { from, to });
    this.#replace(to);
  }

  #skipGap(index: number): void {
    this.#log.warn('the change feed has a gap; reloading all data', { index });
    this.#replace(index);
  }

  /** Announces that everything may have changed. */
  reload(): void {
    this.#replace(this.#index);
  }

  #replace(index: number): void {
    this.#last = undefined;
    this.#advance({ index, keys: [], everything: true });
    this.#wake();
  }

  #advance(batch: AppliedBatch): void {
    this.#index = batch.index;
    for (const listener of [...this.#listeners]) listener(batch);
  }

  /** Until so much was told. @throws StorageError `deadline`, `closed` */
  until(index: number, withinMs: number): Promise<void> {
    if (this.#closed) return Promise.reject(closedError());
    if (index <= this.#index) return Promise.resolve();
    return new Promise((resolve, reject) => {
      const waiter: Waiter = {
        index,
        resolve: () => {
          cancel();
          resolve();
        },
        reject: (error) => {
          cancel();
          reject(error);
        },
      };
      const cancel = this.#clock.after(withinMs, () => {
        this.#waiters = this.#waiters.filter((other) => other !== waiter);
        reject(new StorageError('deadline', 'timed out waiting for the storage change feed'));
      });
      this.#waiters.push(waiter);
    });
  }

  #wake(): void {
    if (this.#waiters.length === 0) return;
    const ready = this.#waiters.filter(({ index }) => index <= this.#index);
    this.#waiters = this.#waiters.filter(({ index }) => index > this.#index);
    for (const waiter of ready) waiter.resolve();
  }

  close(): void {
    this.#closed = true;
    for (const waiter of this.#waiters.splice(0)) waiter.reject(closedError());
  }
}
