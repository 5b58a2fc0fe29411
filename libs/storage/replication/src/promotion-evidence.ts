/* What the other sites confirm at the time of a promotion. */
import { sleep } from '@coffer/kernel';
import { ANNOUNCE_MS, answerOf, otherSites } from './announcer.ts';
import { claimOf } from './claims.ts';
import { lacksPromotion } from './fencing.ts';
import type { Claim } from './fencing.ts';
import { currentTimeline } from './history.ts';
import { includes, lineageOf, lineageOfPrimary } from './lineage.ts';
import { SILENCE_MS_MAX } from './messages.ts';
import type { Announcement } from './messages.ts';
import type { Peer, Records } from './records.ts';
import { asSecondary } from './site-context.ts';
import type { SiteContext } from './site-context.ts';

const RETRY_MS = 100;

/** The response of one site. */
export interface SiteResponse {
  readonly peer: Peer;
  readonly isRejected: boolean;
  /** Undefined if it is unreachable, or rejects this site. */
  readonly announcement: Announcement | undefined;
  readonly claim: Claim | undefined;
}

/** Whether a promoted copy lacks writes of another site. */
export type DataLoss = 'none' | 'unknown' | 'certain';

async function poll(context: SiteContext, peer: Peer, withinMs: number): Promise<SiteResponse> {
  const reply = await answerOf(context, peer, withinMs);
  const announcement = reply === 'rejected' ? undefined : reply;
  return { peer, isRejected: reply === 'rejected', announcement, claim: claimOf(peer.id, announcement) };
}

/** An election or one failed connection must not turn a switchover into a disaster. */
async function pollDemoted(context: SiteContext, peer: Peer): Promise<SiteResponse> {
  const { clock, signal } = context;
  const endMs = clock.monotonicMs() + SILENCE_MS_MAX;
  for (;;) {
    const response = await poll(context, peer, SILENCE_MS_MAX);
    if (response.announcement || response.isRejected || clock.monotonicMs() >= endMs) return response;
    await sleep(clock, RETRY_MS, signal);
  }
}

/** Calls the other sites. A confirmed handover needs no third site: one that is down must not prolong the outage. */
export async function pollSites(context: SiteContext): Promise<readonly SiteResponse[]> {
  const records = context.store.records();
  const { primary } = asSecondary(records);
  const demoted = primary && records.position?.isFinal ? await pollDemoted(context, primary) : undefined;
  if (demoted && confirmsHandover(context.store.records(), demoted)) return [demoted];
  return Promise.all(
    otherSites(context).map(async (peer) =>
      peer.id === demoted?.peer.id ? demoted : poll(context, peer, ANNOUNCE_MS),
    ),
  );
}

/** Whether the site that wrote the copy is demoted, knows no successor, and stopped where the copy ends. */
function confirmsHandover({ set, position }: Records, { announcement, claim }: SiteResponse): boolean {
  const theirs = announcement?.position;
  if (!set || !position || !theirs || claim?.state !== 'demoted') return false;
  return theirs.timelineId === currentTimeline(set.history).id && theirs.wal === position.wal;
}

/** `Position.isFinal` is no evidence: the demoted site may have been promoted again since it was stored. */
export function dataLossOf(records: Records, responses: readonly SiteResponse[]): DataLoss {
  const { set, position } = records;
  const { isCorrupted, formerPrimary } = asSecondary(records);
  if (!set || !position) return 'unknown';
  // The copy may have caught up since the call.
  const isAhead = ({ announcement }: SiteResponse): boolean =>
    announcement?.isAhead === true && (announcement.position?.wal ?? 0) > position.wal;
  if (responses.some(isAhead)) return 'certain';
  const own = lineageOf(set);
  const hasOtherPrimary = responses.some(
    ({ announcement, claim }) => announcement?.isSelf || (claim && !includes(own, lineageOfPrimary(claim.primary))),
  );
  if (isCorrupted || hasOtherPrimary || lacksPromotion(records)) return 'unknown';
  const isConfirmed =
    formerPrimary === 'demoted'
      ? responses.every(({ announcement }) => announcement !== undefined)
      : responses.some((response) => confirmsHandover(records, response));
  return isConfirmed ? 'none' : 'unknown';
}
