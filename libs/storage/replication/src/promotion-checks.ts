import { ANNOUNCE_MS, answerOf, isNews, otherSites } from './announcer.ts';
import { CLOCK_SKEW_MS_MAX } from './messages.ts';
import type { Announcement } from './messages.ts';
import type { Peer } from './records.ts';
import type { Replica } from './replica.ts';
import { rejected } from './replication-error.ts';
import { asSecondary } from './site-context.ts';
import type { SiteContext } from './site-context.ts';

/** @throws ReplicationError that says why this secondary needs `force` to become the primary */
export async function refuseUnsafePromotion(context: SiteContext, replica: Replica | undefined): Promise<void> {
  const { isCorrupted, isClockSkewed, formerPrimary, primary } = asSecondary(context.store.records());
  if (isCorrupted) throw rejected('the copy differs from the primary: reindex it, or promote it with force=true');
  if (formerPrimary === 'fenced')
    throw rejected('another site has replaced this one: call update-primary, or promote it with force=true');
  if (isClockSkewed)
    throw rejected(
      `the clock of this cluster differed from the primary's by more than ${String(CLOCK_SKEW_MS_MAX / 1000)} s, so ` +
        'tokens and leases may expire early or late: check the clock on every node, then promote it with force=true',
    );
  const isFinal = context.store.records().position?.isFinal === true;
  // After a handover only the sites that took part are asked: one that is down must not prolong the pause of writes.
  const peers = otherSites(context).slice(0, isFinal && !formerPrimary ? 1 : undefined);
  const outcomes = await Promise.all(peers.map((peer) => answerOf(context, peer, ANNOUNCE_MS)));
  if (primary && outcomes[0] === 'rejected')
    throw rejected(
      `the site "${primary.id}" responds, but rejects this site, which it has probably revoked. With force=true ` +
        'both would stay primaries: neither can fence the other',
    );
  const answers = outcomes.filter((answer) => answer !== 'rejected');
  const leading = answers.find((answer) => answer?.isSelf)?.primary;
  if (leading) throw rejected(`the site "${leading.id}" is still the primary: demote it first, or use force=true`);
  const later = answers.find((answer) => answer?.primary && isNews(context, answer.primary))?.primary;
  if (later) throw rejected(`the site "${later.id}" has been promoted since: follow it first, or use force=true`);
  if (replica?.phase === 'streaming' && !context.store.records().position?.isFinal)
    throw rejected('this secondary still receives from its primary: demote that first, or use force=true');
  refuseIfBehind(context, peers, outcomes);
}

function refuseIfBehind(
  context: SiteContext,
  peers: readonly Peer[],
  outcomes: readonly (Announcement | 'rejected' | undefined)[],
): void {
  const own = context.store.records().position?.wal ?? 0;
  const wals = outcomes.map((one) => (one !== 'rejected' && one?.isAhead ? (one.position?.wal ?? 0) : 0));
  const newest = Math.max(own, ...wals);
  const ahead = peers[wals.indexOf(newest)];
  if (ahead && newest > own)
    throw rejected(
      `the site "${ahead.id}" has a newer copy (WAL ${String(newest)}; this site has ${String(own)}): promote ` +
        'that site, or use force=true and lose the writes in between',
    );
}
