import type { CoreState } from './core-state.ts';
import { membersOf } from './membership.ts';
import type { Holding, LogIndex, PeerId } from './message.ts';

/*
 * What members hold for good: up to here a member has acknowledged the log, and it is committed. What is committed is
 * in the log of every later leader (section 5.4.3), so no append ever replaces it, and a snapshot replaces only a log
 * that ends before it or differs from it. So the log of that member never ends before this index again, whoever leads;
 * if it does, its disk went back (`outdated.ts`).
 *
 * The leader finds out and tells all members with each heartbeat, so that the next leader knows, too. It is kept in
 * memory alone. Were it on disk, a cluster all of whose machines were restored from snapshots of one night would stand
 * still: each is a little older than the others know.
 */

export function heldBy(core: CoreState, peer: PeerId): LogIndex {
  return core.held.get(peer) ?? 0;
}

/** As the leader: notes what the members hold by now. */
export function noteHoldings(core: CoreState): readonly Holding[] {
  const { held, progress, log } = core;
  for (const [peer, { match }] of progress) note(core, peer, Math.min(match, log.commit));
  return Array.from(held, ([peer, index]) => ({ peer, index }));
}

/** As a follower: the leader says what the members hold. */
export function learnHoldings(core: CoreState, holdings: readonly Holding[]): void {
  if (holdings.every(({ peer, index }) => index <= heldBy(core, peer))) return;
  const members = new Set(membersOf(core.membership));
  for (const { peer, index } of holdings) if (members.has(peer)) note(core, peer, index);
}

function note(core: CoreState, peer: PeerId, index: LogIndex): void {
  if (index > heldBy(core, peer)) core.held.set(peer, index);
}

/** Numbers are never used again: nobody will ask about those that are gone. */
export function forgetStrangers(core: CoreState): void {
  const members = new Set(membersOf(core.membership));
  for (const peer of core.held.keys()) if (!members.has(peer)) core.held.delete(peer);
}
