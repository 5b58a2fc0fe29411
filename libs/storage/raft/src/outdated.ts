import type { CoreState } from './core-state.ts';
import type { LogIndex, Message, PeerId, Term } from './message.ts';
import { NOBODY } from './message.ts';
import { addProgress, becomeFollower } from './roles.ts';

/*
 * A disk that went back: a snapshot of the machine was restored, or synced writes were lost. The node forgot what it
 * had acknowledged, and perhaps a vote.
 *
 * What proves it: somebody knows the node to hold more than its log has (`holdings.ts`). That is true for good, so it
 * counts however late or often it arrives, and whoever says it. A refused append proves nothing: it may have been
 * refused before the entries arrived.
 *
 * - The leader says it with each heartbeat. A new one begins with what its predecessors knew: it never sends again what
 *   the node held, which would cover up the loss.
 * - A candidate says it with its question for a vote, so that the node does not vote: its log may be all that a
 *   candidate which lacks something is measured by. And it is told so when it campaigns itself.
 *
 * What is not noticed: what only nodes knew that have started anew since, and what was acknowledged after the last
 * heartbeat of a leader that is gone.
 */

/** Whether this message shows that our disk went back. */
export function showsOutdated(core: CoreState, message: Message): boolean {
  return heldAccordingTo(message) > core.log.lastIndex;
}

function heldAccordingTo(message: Message): LogIndex {
  switch (message.kind) {
    case 'heartbeat':
      return message.commit;
    case 'pre-vote':
    case 'pre-vote-reply':
    case 'vote':
    case 'vote-reply':
      return message.held ?? 0;
    default:
      return 0;
  }
}

/**
 * Whether the leader's log contradicts ours in what is committed. No leader can lack that (section 5.4), unless a
 * majority went back to an earlier state and then went on without us. Our entries are the only copy then, and the
 * leader must not take them for copies of its own.
 */
export function contradicts(
  { log }: CoreState,
  { prevIndex, prevTerm, entries }: Message & { readonly kind: 'append' },
): boolean {
  const differs = (index: LogIndex, term: Term): boolean => index <= log.commit && (log.term(index) ?? term) !== term;
  return differs(prevIndex, prevTerm) || entries.some(({ index, term }) => differs(index, term));
}

/**
 * From now on this node says nothing that others could count on: it would contradict what it forgot, or what they
 * did.
 */
export function promiseNothing(core: CoreState): void {
  core.outdated = true;
  core.outbox.take();
  becomeFollower(core, core.term, NOBODY);
}

/**
 * Says so to a leader, which else goes on counting on us. A refusal whose hint is beyond what was refused is nothing
 * else, and leaders of earlier versions ignore it.
 */
export function answerAsOutdated(core: CoreState, { kind, from, term }: Message): void {
  if (kind !== 'heartbeat') return;
  const { id, log } = core;
  const index = log.lastIndex;
  core.send({ kind: 'append-reply', from: id, to: from, term, index, reject: true, hintIndex: index + 1, hintTerm: 0 });
}

export function saysOutdated({ reject, index, hintIndex }: Message & { readonly kind: 'append-reply' }): boolean {
  return reject && hintIndex > index;
}

/** As the leader: nothing that this peer said counts any more, also where it is still on its way. */
export function disregard(core: CoreState, peer: PeerId): void {
  addProgress(core, peer).outdated = true;
}
