/* The changes of a site's role, as pure functions from its records to one batch. */
import { currentTimeline, outranks, rankOf, withTimeline } from './history.ts';
import type { Change } from './ports.ts';
import { DEFAULT_CONFIG } from './records.ts';
import type { Addresses, KnownPrimary, Position, Records, ReplicationSet, SiteRecord } from './records.ts';

/** The moment at which a timeline begins. */
export interface Moment {
  readonly timelineId: string;
  /** A Raft index. No copied record may be written between it and the batch. */
  readonly index: number;
  readonly epoch: number;
  readonly nowMs: number;
  readonly addresses: Addresses;
}

/** What a site keeps through every change of its role. */
export type Membership = Pick<SiteRecord, 'clusterId' | 'id' | 'setId' | 'serverName' | 'identity' | 'advertised'>;

const membershipOf = ({ clusterId, id, setId, serverName, identity, advertised }: Membership): Membership => ({
  clusterId,
  id,
  setId,
  serverName,
  identity,
  advertised,
});

function withSelf(set: ReplicationSet, site: Membership, addresses: Addresses): ReplicationSet {
  const self = { id: site.id, clusterId: site.clusterId, certificate: site.identity.certificate, ...addresses };
  const others = set.sites.filter(({ id, clusterId }) => id !== site.id && clusterId !== site.clusterId);
  return { ...set, sites: [...others, self] };
}

/** A cluster becomes the first primary of a new set. */
export function founded(site: Membership, ownerId: string, moment: Moment): Change {
  const { timelineId: id, index, epoch, nowMs, addresses } = moment;
  const history = [{ id, siteId: site.id, generation: 1, promotedMs: nowMs, start: index, offset: 0 }];
  const set = { id: site.setId, ownerId, history, sites: [], activations: [], config: DEFAULT_CONFIG };
  return {
    site: { ...site, mode: 'primary', followers: [], epoch },
    set: withSelf(set, site, addresses),
    position: null,
    raisesFormat: true,
  };
}

/**
 * A primary has a new Raft leader, which begins a timeline. So a log that went back, by `peers.json` or with the disks
 * of all nodes, never uses a position twice.
 */
export function elected(site: SiteRecord, set: ReplicationSet, moment: Moment): Change {
  const current = currentTimeline(set.history);
  const timeline = { ...current, id: moment.timelineId, start: moment.index + current.offset };
  return {
    site: { ...site, epoch: moment.epoch },
    set: withSelf({ ...set, history: withTimeline(set.history, timeline) }, site, moment.addresses),
  };
}

/** The set of a primary after a restore. It shares no timeline with the secondaries, so they keep their copy. */
export function restored(
  set: ReplicationSet,
  { timelineId, index }: Pick<Moment, 'timelineId' | 'index'>,
): ReplicationSet {
  const current = currentTimeline(set.history);
  return { ...set, history: [{ ...current, id: timelineId, start: index + current.offset }] };
}

/**
 * A primary becomes a secondary whose copy ends with its last write.
 *
 * @param successor undefined for a demotion; else the primary that fences it
 */
export function steppedDown(
  site: SiteRecord,
  set: ReplicationSet,
  { index, nowMs }: Pick<Moment, 'index' | 'nowMs'>,
  successor: KnownPrimary | undefined,
): Change {
  return {
    site: {
      ...membershipOf(site),
      mode: 'secondary',
      followers: site.followers,
      formerPrimary: successor ? 'fenced' : 'demoted',
      primary: successor,
    },
    position: { wal: index + currentTimeline(set.history).offset, timeMs: nowMs, isFinal: !successor, keyVersion: '' },
  };
}

/** A secondary becomes the primary, and outranks every primary that it knows of. */
export function promoted(site: SiteRecord, set: ReplicationSet, position: Position, moment: Moment): Change {
  const { timelineId: id, index, epoch, nowMs, addresses } = moment;
  const before = currentTimeline(set.history);
  const generation = Math.max(before.generation, site.primary?.rank.generation ?? 0) + 1;
  const timeline = {
    id,
    siteId: site.id,
    generation,
    promotedMs: nowMs,
    start: position.wal,
    offset: position.wal - index,
  };
  // After a handover the former primary follows in a moment, and writes wait for it from the first one on.
  const isHandover = position.isFinal && before.siteId !== site.id;
  const followers = isHandover ? [{ id: before.siteId, index, isStreaming: true }] : [];
  // After a disaster there may be no secondary to wait for, and the site has to serve.
  const config = { ...set.config, strict: set.config.strict && position.isFinal };
  return {
    site: { ...membershipOf(site), mode: 'primary', followers, epoch },
    set: withSelf({ ...set, config, history: withTimeline(set.history, timeline) }, site, addresses),
    position: null,
    rotatesKey: true,
  };
}

/** A secondary hears of a primary. @returns undefined unless that one outranks all that it knew */
export function redirected(site: SiteRecord, { set, position }: Records, primary: KnownPrimary): Change | undefined {
  const known = [site.primary?.rank, set && rankOf(currentTimeline(set.history))];
  if (primary.id === site.id || known.some((rank) => rank && !outranks(primary.rank, rank))) return undefined;
  // More follows the position now.
  const moved = position && { position: { ...position, isFinal: false } };
  return { site: { ...site, primary, primaryAddresses: undefined }, ...moved };
}

/** A secondary's record once its copy is a state of its primary's history. */
export const following = (site: SiteRecord): SiteRecord => ({
  ...site,
  followers: [],
  formerPrimary: undefined,
  resync: undefined,
});
