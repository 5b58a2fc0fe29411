import type { CoreState } from './core-state.ts';
import type { Holding, PeerId } from './message.ts';
import type { Progress } from './progress.ts';
import { heldBy, noteHoldings } from './holdings.ts';
import { isVoter } from './membership.ts';

/** Tells all members that we lead, with the number of the round, so that their answers confirm reads. */
export function broadcastHeartbeat(core: CoreState): void {
  core.heartbeatElapsed = 0;
  // One that retires has to know what was heard: its answers must be to this very round.
  if (core.role === 'leader' && !isVoter(core.membership, core.id)) core.reads.round++;
  const held = noteHoldings(core);
  for (const [to, progress] of core.progress) if (to !== core.id) send(core, to, progress, held);
}

/** To one member, out of turn. */
export function sendHeartbeat(core: CoreState, to: PeerId, progress: Progress): void {
  send(core, to, progress, noteHoldings(core));
}

function send(core: CoreState, to: PeerId, progress: Progress, held: readonly Holding[]): void {
  const { id, term, reads } = core;
  // No more than is known to match: beyond, its log may differ from ours.
  const commit = heldBy(core, to);
  if (progress.sentRound !== reads.round) {
    progress.sentRound = reads.round;
    progress.sentRoundCommit = commit;
  }
  core.send({ kind: 'heartbeat', from: id, to, term, commit, round: reads.round, held });
}
