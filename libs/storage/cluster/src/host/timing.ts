/** How long a tick of the raft core is at a performance multiplier of 1, in milliseconds. */
const TICK_MS = 20;

const ELECTION_TICKS_MIN = 15;
/** A leader that is silent for so long may be busy or waiting for its disk. `LeaderHints` notices a crash sooner. */
const TOLERATED_PAUSE_MS = 1000;
/** The last heartbeat precedes the pause, and the next one takes time to arrive. */
const PAUSE_MARGIN_TICKS = 5;
export const HEARTBEAT_TICKS = 3;

/** A read waits for a leader's word at least so long, in milliseconds. */
const READ_MS_MIN = 5000;

export interface Timing {
  readonly tickMs: number;
  /** The shortest time without a leader's word before a campaign. */
  readonly electionMs: number;
  /** A disk that takes longer for one write is stuck: the others have elected someone else by then. */
  readonly stuckMs: number;
  /** How long a read waits for a leader's word: longer than a follower believes in a leader that is gone. */
  readonly readMs: number;
}

/** After so many ticks without a leader, and a random part of as many again, a follower starts an election. */
export const electionTicks = (tickMs: number): number =>
  Math.max(ELECTION_TICKS_MIN, Math.ceil(TOLERATED_PAUSE_MS / tickMs) + PAUSE_MARGIN_TICKS);

/** @param multiplier Vault's `performance_multiplier`, 1 to 10 */
export function timing(multiplier: number): Timing {
  const tickMs = TICK_MS * Math.min(Math.max(multiplier, 1), 10);
  const electionMs = tickMs * electionTicks(tickMs);
  return { tickMs, electionMs, stuckMs: electionMs * 3, readMs: Math.max(READ_MS_MIN, electionMs * 3) };
}
