import type { CoreState } from './core-state.ts';
import type { PeerId } from './message.ts';
import type { VoteResult } from './quorum.ts';
import { voteResult } from './quorum.ts';

/*
 * Members that people named after the loss of a majority (`RestoredState.recoveredAt`). What the lost majority
 * committed may be on a single one of them, which has perhaps applied it. A majority of the new members could elect a
 * leader without that one: acknowledged writes would be gone though a copy exists, and its log would contradict the
 * leader's below its commit index, which no append can mend.
 *
 * So the first leader needs the votes of all voters: then no voter has more than it. Who has an entry of that leader
 * needs a majority only, since its log is ahead of all that have none (section 5.4.1), and who has none goes on to need
 * all. Terms after the recovery have to be higher than all before, so that the end of the log tells the two apart.
 */

/** What the votes so far come to. */
export function electionResult(core: CoreState): VoteResult {
  const vote = (peer: PeerId): boolean | undefined => core.votes.get(peer);
  if (!needsAll(core)) return voteResult(core.membership, vote);
  const votes = core.membership.voters.map(vote);
  if (votes.includes(false)) return 'lost';
  return votes.includes(undefined) ? 'pending' : 'won';
}

/** Whether nothing of a leader has arrived since the recovery. */
function needsAll({ recoveredAt, log }: CoreState): boolean {
  return recoveredAt?.index === log.lastIndex && recoveredAt.term === log.lastTerm;
}
