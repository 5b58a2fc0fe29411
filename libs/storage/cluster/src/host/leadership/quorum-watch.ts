import type { Clock, Log } from '@coffer/kernel';
import type { AutopilotState } from '@coffer/storage';

const LOOK_EVERY_MS = 500;
/** An election takes less: a cluster without a leader for so long has lost its quorum, in milliseconds. */
const LEADERLESS_MS = 5000;
/** A new leader has to hear the others first, and one that starts anew is back soon, in milliseconds. */
const WEAK_MS = 3000;

export interface QuorumWatchHost {
  /** For how long this node has taken part without knowing a leader, in milliseconds. */
  leaderlessMs(): number;
  /** Undefined where this node does not lead. */
  autopilot(): AutopilotState | undefined;
}

/** Says in the log, once each, when the cluster can lose no more members, when nobody leads, and when that is over. */
export class QuorumWatch {
  readonly #host: QuorumWatchHost;
  readonly #clock: Clock;
  readonly #log: Log;
  #lookAtMs = -Infinity;
  #leaderless = false;
  #weakSinceMs: number | undefined;
  #weak = false;

  constructor(host: QuorumWatchHost, clock: Clock, log: Log) {
    this.#host = host;
    this.#clock = clock;
    this.#log = log;
  }

  /** Called with each tick. */
  tend(): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#lookAtMs) return;
    this.#lookAtMs = nowMs + LOOK_EVERY_MS;
    this.#watchLead();
    this.#watchTolerance(nowMs);
  }

  #watchLead(): void {
    const leaderlessMs = this.#host.leaderlessMs();
    if (leaderlessMs >= LEADERLESS_MS && !this.#leaderless) {
      this.#leaderless = true;
      this.#log.error('no leader: too few voters are up and unsealed, or they cannot reach each other', {
        leaderlessMs: Math.round(leaderlessMs),
      });
    } else if (leaderlessMs === 0 && this.#leaderless) {
      this.#leaderless = false;
      this.#log.info('the cluster has a leader again');
    }
  }

  #watchTolerance(nowMs: number): void {
    const state = this.#host.autopilot();
    // The next leader says it anew.
    if (state === undefined) this.#weak = false;
    if (state === undefined || state.failureTolerance > 0) {
      if (this.#weak) this.#log.info('the cluster can tolerate a voter failure again');
      this.#weak = false;
      this.#weakSinceMs = undefined;
      return;
    }
    // One or two voters never bear a loss: that is no news. While a third one is replaced, it is not over either.
    if (state.voters.length < 3) {
      this.#weakSinceMs = undefined;
      return;
    }
    this.#weakSinceMs ??= nowMs;
    if (this.#weak || nowMs - this.#weakSinceMs < WEAK_MS) return;
    this.#weak = true;
    const unwell = state.servers.flatMap(({ nodeId, healthy, voter }) => (voter && !healthy ? [nodeId] : []));
    this.#log.warn('failure tolerance is 0: if another voter fails, the cluster loses quorum', { unwell });
  }
}
