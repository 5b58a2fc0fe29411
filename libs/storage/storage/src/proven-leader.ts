import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import type { HaState, NodeAddress } from './ha.ts';

/**
 * Connects to a node and resolves to what it says of itself, once its certificate has proved that it is that node.
 * Rejects where it cannot be reached, or proves nothing.
 */
export type MeetNode = (claimed: NodeAddress, signal: AbortSignal) => Promise<NodeAddress>;

export interface ProvenLeaderParts {
  readonly meet: MeetNode;
  readonly clock: Clock;
  readonly log: Log;
  /** The leader that was claimed last has proved who it is. */
  readonly proved: () => void;
}

/** A node that has just begun to lead may not listen yet: it is tried again soon, for so long; in milliseconds. */
const AGAIN_MS = 100;
const SOON_MS = 2000;
/** Then the log says so, and it is tried as often as this, in milliseconds. So is one that has proved itself. */
const LATER_MS = 2000;

const UNPROVEN = 'cannot verify the node that claims to be active; requests are not redirected to it';
const LOST = 'the active node is unreachable: requests that need it fail on this node';

/**
 * The leader, as far as that is proven. A record in the storage only claims it: an attacker who writes there could name
 * an address of his own, and clients would bring him their tokens. So the node is met first, over mutual TLS, and its
 * address is taken from what it says there.
 */
export class ProvenLeader {
  readonly #parts: ProvenLeaderParts;
  #claimed: NodeAddress | undefined;
  #address: NodeAddress | undefined;
  #isMet = false;
  #isCutOff = false;
  #attempt: AbortController | undefined;
  #cancelAgain: CancelTimer | undefined;

  constructor(parts: ProvenLeaderParts) {
    this.#parts = parts;
  }

  /** Where the leader is; undefined while there is none, or none that proved who it is. */
  get address(): NodeAddress | undefined {
    return this.#address;
  }

  /** Whether the leader was within reach when it was last met, as it is every few seconds. */
  get isMet(): boolean {
    return this.#isMet;
  }

  /** Whether a record names a leader, proven or not. */
  get isClaimed(): boolean {
    return this.#claimed !== undefined;
  }

  /** The node that a record names, at its proven address where there is one. Nothing secret may be sent to it. */
  get claimed(): NodeAddress | undefined {
    return this.#address ?? this.#claimed;
  }

  /** See `HaState.isCutOff`. Logs each change. */
  setCutOff(isCutOff: boolean): void {
    if (isCutOff === this.#isCutOff) return;
    this.#isCutOff = isCutOff;
    if (isCutOff)
      this.#parts.log.warn('this node is partitioned from the cluster; rejecting requests that need the cluster');
    else this.#parts.log.info('this node is no longer partitioned, or is stopping');
  }

  /** @returns what a standby is by now; undefined where that is still `state` */
  standbyAfter(state: HaState): HaState | undefined {
    if (state.role === 'active') return undefined;
    if (this.#isCutOff) return state.isCutOff ? undefined : { role: 'standby', isCutOff: true };
    const leader = this.#address;
    if (!state.isCutOff && sameAddress(state.leader, leader)) return undefined;
    return leader === undefined ? { role: 'standby' } : { role: 'standby', leader };
  }

  /** What the storage says now of who leads. */
  claim(claimed: NodeAddress | undefined): void {
    if (sameAddress(claimed, this.#claimed)) return;
    this.#attempt?.abort(new Error('another node claims leadership'));
    this.#attempt = undefined;
    this.#cancelAgain?.();
    this.#claimed = claimed;
    this.#address = undefined;
    this.#isMet = false;
    if (claimed !== undefined) this.#begin(claimed);
  }

  #begin(claimed: NodeAddress): void {
    this.#meet(claimed, this.#parts.clock.monotonicMs() + SOON_MS);
  }

  /** @param soonUntilMs by the monotonic clock; undefined once the log has told */
  #meet(claimed: NodeAddress, soonUntilMs: number | undefined): void {
    const { meet, clock, log, proved } = this.#parts;
    const attempt = new AbortController();
    this.#attempt = attempt;
    // Where requests go to it: a channel keeps one connection to a node, and ends that to another address.
    meet(this.#address ?? claimed, attempt.signal).then(
      (address) => {
        if (this.#attempt !== attempt) return;
        this.#isMet = true;
        this.#cancelAgain = clock.after(LATER_MS, () => this.#begin(claimed));
        if (sameAddress(address, this.#address)) return;
        this.#address = address;
        proved();
      },
      (error: unknown) => {
        if (this.#attempt !== attempt) return;
        this.#isMet = false;
        const isSoon = soonUntilMs !== undefined && clock.monotonicMs() < soonUntilMs;
        if (!isSoon && soonUntilMs !== undefined)
          log.warn(this.#address === undefined ? UNPROVEN : LOST, { nodeId: claimed.nodeId, error });
        this.#cancelAgain = clock.after(isSoon ? AGAIN_MS : LATER_MS, () =>
          this.#meet(claimed, isSoon ? soonUntilMs : undefined),
        );
      },
    );
  }
}

/** Whether two nodes are the same at the same place; undefined is like undefined only. */
export function sameAddress(left: NodeAddress | undefined, right: NodeAddress | undefined): boolean {
  return (
    left?.nodeId === right?.nodeId &&
    left?.apiAddress === right?.apiAddress &&
    left?.clusterAddress === right?.clusterAddress
  );
}
