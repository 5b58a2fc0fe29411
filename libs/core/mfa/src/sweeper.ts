import { DueIndex, DueQueue, EMPTY } from '@coffer/core-scheduler';
import type { Clock, Log } from '@coffer/kernel';
import type { AppliedBatch, ParsingBackend, Transaction, Transactor } from '@coffer/storage';
import { keysOf } from './records.ts';
import { WAIT_MS, clearPlace, waitingEnds } from './waiting-logins.ts';

export interface SweeperDeps {
  readonly backend: ParsingBackend;
  readonly transactor: Transactor;
  readonly clock: Clock;
  readonly log: Log;
}

/** Keys of one transaction: it may hold up logins. */
const PAGE = 128;
/** Folders of keys (`folderOf`) whose method or namespace is gone. All of them are due at once. */
const goneFolders = new DueIndex('sys/mfa/gone/');

/** Removes, on the active node, logins that waited in vain, and keys that nobody needs any more: in small steps. */
export class Sweeper {
  readonly #deps: SweeperDeps;
  readonly #queues: readonly DueQueue[];

  constructor(deps: SweeperDeps) {
    this.#deps = deps;
    const { backend: reader, transactor, clock, log } = deps;
    this.#queues = [
      new DueQueue({ reader, clock, log, index: goneFolders, settle: (folder) => this.#dropKeys(folder) }),
      new DueQueue({
        reader,
        clock,
        log,
        index: waitingEnds,
        scheduledMsOf: (_, dueMs) => dueMs - WAIT_MS,
        settle: (place, dueMs) => transactor.run((tx) => clearPlace(tx, place, dueMs)),
      }),
    ];
  }

  start(): void {
    for (const queue of this.#queues) queue.start();
  }

  stop(): void {
    for (const queue of this.#queues) queue.stop();
  }

  applied(batch: AppliedBatch): void {
    for (const queue of this.#queues) queue.applied(batch);
  }

  /** Has the keys of a folder removed, soon after the transaction. */
  forgetFolder(tx: Transaction, folder: string): void {
    tx.put(goneFolders.key(0, folder), EMPTY);
  }

  async #dropKeys(folder: string): Promise<void> {
    const { backend, transactor } = this.#deps;
    for (let count = PAGE; count === PAGE;) {
      const keys = await backend.keys({ ...keysOf(folder), limit: PAGE });
      count = keys.length;
      await transactor.run((tx) => {
        for (const key of keys) tx.delete(key);
        if (count < PAGE) tx.delete(goneFolders.key(0, folder));
      });
    }
  }
}
