import { assert, within } from '@coffer/kernel';
import { currentTimeline, passedThrough } from './history.ts';
import { announcedGeneration, lineageOf } from './lineage.ts';
import type { Announcement } from './messages.ts';
import type { SiteLink } from './ports.ts';
import { enabledSite } from './records.ts';
import type { KnownPrimary, Peer, SiteRecord } from './records.ts';
import { ReplicationError, rejected } from './replication-error.ts';
import { ownAddresses } from './site-context.ts';
import type { SiteContext } from './site-context.ts';

/** How often a primary calls the sites that do not pull from it, and how long a site waits for one, in milliseconds. */
export const ANNOUNCE_MS = 2000;

/** The primary, as far as this site knows. */
export function ownAnnouncement(context: SiteContext): Announcement {
  const records = context.store.records();
  const site = enabledSite(records);
  const position = records.set &&
    records.position && { timelineId: currentTimeline(records.set.history).id, wal: records.position.wal };
  // A demoted site that has no successor yet still has the newest history.
  const isLast = site?.mode === 'primary' || (site?.formerPrimary === 'demoted' && !site.primary);
  if (!isLast || !records.set) return { primary: site?.primary, isSelf: false, position };
  const lineage = lineageOf(records.set);
  const { siteId, promotedMs } = currentTimeline(records.set.history);
  const rank = { siteId, promotedMs, generation: announcedGeneration(lineage) };
  const addresses = ownAddresses(context, site.advertised);
  return {
    primary: { id: site.id, certificate: site.identity.certificate, ...addresses, rank, lineage },
    isSelf: site.mode === 'primary',
    isReturning: context.isReturning(),
    position,
  };
}

/** This site, which must be the primary. */
export function ownPrimary(context: SiteContext): KnownPrimary {
  const { primary, isSelf } = ownAnnouncement(context);
  assert(isSelf && primary !== undefined, 'this site is the primary');
  return primary;
}

/** The reply to another site's announcement. Only the site that is ahead has the history that shows it. */
export function replyTo(context: SiteContext, { position: theirs }: Announcement): Announcement {
  const records = context.store.records();
  const { set, position } = records;
  const own = ownAnnouncement(context);
  if (!set || !position || !theirs || enabledSite(records)?.isCorrupted) return own;
  const isAhead = position.wal > theirs.wal && passedThrough(set.history, position.wal, theirs.timelineId, theirs.wal);
  return { ...own, isAhead };
}

/** The other sites of the set. */
export function otherSites({ store }: SiteContext): readonly Peer[] {
  const records = store.records();
  const site = enabledSite(records);
  if (!site) return [];
  const listed = (records.set?.sites ?? []).filter(({ id }) => id !== site.id && id !== site.primary?.id);
  return site.primary ? [site.primary, ...listed] : listed;
}

/** Trades announcements with another site. @returns undefined if it gives none in time */
export async function announceTo(
  context: SiteContext,
  peer: Peer,
  withinMs: number,
): Promise<Announcement | undefined> {
  const answer = await answerOf(context, peer, withinMs);
  return answer === 'rejected' ? undefined : answer;
}

/** As `announceTo`, but tells a site that rejects this one from a site that is down. */
export function answerOf(
  context: SiteContext,
  peer: Peer,
  withinMs: number,
): Promise<Announcement | 'rejected' | undefined> {
  return callSite(context, peer, withinMs, (link, signal) => link.announce(ownAnnouncement(context), signal));
}

/** Makes one call to another site. @returns undefined if that does not respond in time */
async function callSite<Reply>(
  context: SiteContext,
  peer: Peer,
  withinMs: number,
  call: (link: SiteLink, signal: AbortSignal) => Promise<Reply>,
  site = enabledSite(context.store.records()),
): Promise<Reply | 'rejected' | undefined> {
  const { clock, log, connect } = context;
  if (!site) return undefined;
  const link = connect(site, () => peer);
  try {
    const late = new ReplicationError('unreachable', 'the other site did not respond in time');
    return await within(clock, withinMs, late, (signal) => call(link, signal));
  } catch (error) {
    if (!(error instanceof ReplicationError)) throw error;
    log.debug('another site does not respond', { site: peer.id, error });
    return error.code === 'rejected' ? 'rejected' : undefined;
  } finally {
    link.close();
  }
}

/** Tells the primary that this site has left. @param former its last record @returns whether the primary stored it */
export async function announceDeparture(context: SiteContext, former: SiteRecord): Promise<boolean> {
  const { primary, primaryAddresses = [] } = former;
  if (!primary) return false;
  const peer = { ...primary, clusterAddresses: [...primaryAddresses, ...primary.clusterAddresses] };
  const request = { primary: undefined, isSelf: false, hasLeft: true };
  const reply = await callSite(
    context,
    peer,
    2 * ANNOUNCE_MS,
    (link, signal) => link.announce(request, signal),
    former,
  );
  return reply !== 'rejected' && reply?.hasLeft === true;
}

/** The first of these sites that responds as a primary. */
export async function findPrimary(context: SiteContext, peers: readonly Peer[]): Promise<KnownPrimary | undefined> {
  const answers = await Promise.all(peers.map((peer) => announceTo(context, peer, 2 * ANNOUNCE_MS)));
  return answers.find((answer) => answer?.isSelf)?.primary;
}

/** Finds out which of the known sites is at these addresses. */
export async function primaryAt(context: SiteContext, clusterAddresses: readonly string[]): Promise<KnownPrimary> {
  const peers = otherSites(context).map((peer) => ({ ...peer, clusterAddresses }));
  const primary = await findPrimary(context, peers);
  if (!primary) throw rejected('update_primary_addrs: no primary of this replication set responds there');
  return { ...primary, clusterAddresses };
}
