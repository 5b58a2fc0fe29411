import type { Clock } from '@coffer/kernel';
import type { Entry, LogIndex, Role } from 'raft-ts';

/**
 * What is timed of a group of entries. `sync`: any write to this node's disk. `dispatch`: that of a leader's new
 * entries. `commit`: from the begin of that write until a majority has them. `apply`: their taking effect.
 */
export type RaftStep = 'sync' | 'dispatch' | 'commit' | 'apply';

/** A member without a vote follows, and so does one that only asks whether it could win. */
export type RaftState = Exclude<Role, 'learner' | 'pre-candidate'>;

/** Is told what raft does, for metrics. */
export interface RaftWatch {
  took(step: RaftStep, tookMs: number): void;
  became(state: RaftState): void;
}

/** Follows groups of entries from a leader's disk to their effect. */
export class RaftTimes {
  readonly #watch: RaftWatch;
  readonly #clock: Clock;
  #state: RaftState | undefined;
  /** The leader's groups that no majority has yet, the oldest first. */
  #uncommitted: { readonly last: LogIndex; readonly begunMs: number }[] = [];

  constructor(watch: RaftWatch, clock: Clock) {
    this.#watch = watch;
    this.#clock = clock;
  }

  stands(role: Role): void {
    const state = role === 'leader' || role === 'candidate' ? role : 'follower';
    if (state === this.#state) return;
    this.#state = state;
    // Another leader may commit other entries in their places.
    this.#uncommitted = [];
    this.#watch.became(state);
  }

  /** @param begunMs by the monotonic clock */
  synced(entries: readonly Pick<Entry, 'index'>[], begunMs: number, tookMs: number): void {
    this.#watch.took('sync', tookMs);
    const last = entries.at(-1);
    if (this.#state !== 'leader' || !last) return;
    this.#watch.took('dispatch', tookMs);
    this.#uncommitted.push({ last: last.index, begunMs });
  }

  /** @param knownMs when the entries were known to be committed, by the monotonic clock */
  applied(upTo: LogIndex, knownMs: number): void {
    this.#watch.took('apply', this.#clock.monotonicMs() - knownMs);
    for (let [first] = this.#uncommitted; first && first.last <= upTo; [first] = this.#uncommitted) {
      this.#uncommitted.shift();
      this.#watch.took('commit', knownMs - first.begunMs);
    }
  }
}
