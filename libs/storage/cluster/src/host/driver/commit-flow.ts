import type { LogIndex } from 'raft-ts';

/*
 * Safety rests on neither number. They bound a price: a leader that has lost its followers can refuse a write that
 * waits for a read round, but cannot tell what becomes of one in its log. That is paid only where rounds are dear.
 */

/** A cluster is busy where this many entries are committed at once. */
const BUSY_WRITES_MIN = 4;
/** It counts as busy for so long afterwards, in milliseconds. */
const BUSY_MS = 25;

/** Follows the commits of a node, to tell whether its writes may go without a read round (`Backend.epochForWrite`). */
export class CommitFlow {
  /** No other node has heard of a higher commit index from this one. */
  #told: LogIndex = 0;
  #busyAtMs = -Infinity;

  /** Messages are about to leave that tell this commit index. */
  tells(commit: LogIndex): void {
    this.#told = commit;
  }

  /** @param nowMs by the monotonic clock */
  applied(entries: number, nowMs: number): void {
    if (entries >= BUSY_WRITES_MIN) this.#busyAtMs = nowMs;
  }

  /** @param nowMs by the monotonic clock */
  sparesRound(applied: LogIndex, nowMs: number): boolean {
    // A follower may show what it has heard of: a write that begins after that must be judged by it.
    const hasAllThatWasTold = this.#told <= applied;
    return hasAllThatWasTold && nowMs - this.#busyAtMs < BUSY_MS;
  }
}
