/* The changes of a site's role, as pure functions from its records to one batch. */
import { currentTimeline, withTimeline } from './history.ts';
import { includes, lineageOf, lineageOfPrimary, successorOf, withPredecessors } from './lineage.ts';
import { membersAfterPromotion } from './member-states.ts';
import type { Change } from './ports.ts';
import { DEFAULT_CONFIG } from './records.ts';
import type { Addresses, KnownPrimary, Position, Records, ReplicationSet, SiteRecord } from './records.ts';
import { asPrimary } from './site-context.ts';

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
  const performance = set.sites.find(({ id }) => id === site.id)?.performance;
  const { certificate } = site.identity;
  const self = { id: site.id, clusterId: site.clusterId, certificate, ...addresses, performance };
  const others = set.sites.filter(({ id, clusterId }) => id !== site.id && clusterId !== site.clusterId);
  return { ...set, sites: [...others, self] };
}

/** A primary gets another address. A promoted secondary takes it from the set, to fence this site. */
export function readdressed(records: Records, advertised: string, addresses: Addresses): Change {
  const { site, set } = asPrimary(records);
  return { site: { ...site, advertised }, set: withSelf(set, site, addresses) };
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
    set: withSelf(
      { ...set, lineage: lineageOf(set), history: withTimeline(set.history, timeline) },
      site,
      moment.addresses,
    ),
  };
}

/** The set of a primary after a restore. It shares no timeline with the secondaries, so they keep their copy. */
export function restored(
  set: ReplicationSet,
  { timelineId, index }: Pick<Moment, 'timelineId' | 'index'>,
): ReplicationSet {
  const current = currentTimeline(set.history);
  return { ...set, lineage: lineageOf(set), history: [{ ...current, id: timelineId, start: index + current.offset }] };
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
      lastGeneration: currentTimeline(set.history).generation,
      conflicts: site.conflicts,
    },
    position: { wal: index + currentTimeline(set.history).offset, timeMs: nowMs, isFinal: !successor, keyVersion: '' },
  };
}

/** What a promotion is based on. */
export interface Takeover {
  readonly position: Position;
  /** The other sites have confirmed that the copy lacks nothing. */
  readonly isLossless: boolean;
  /** Primaries that `force` replaces, although the copy may lack their writes. */
  readonly overridden: readonly KnownPrimary[];
  /** The sites that did not respond. The operator promotes without their confirmation. */
  readonly silentIds: readonly string[];
}

/** A secondary becomes the primary. It succeeds the primaries in its copy's history, and those that it overrides. */
export function promoted(site: SiteRecord, set: ReplicationSet, takeover: Takeover, moment: Moment): Change {
  const { timelineId: id, index, epoch, nowMs, addresses } = moment;
  const { position, isLossless } = takeover;
  const before = lineageOf(set);
  const overridden = takeover.overridden.map(lineageOfPrimary).filter((other) => !includes(before, other));
  const generation = Math.max(site.lastGeneration ?? 0, ...[before, ...overridden].map((one) => one.generation)) + 1;
  // A former primary has copied nothing since it stepped down, so its log continues.
  const isOwnLog = site.formerPrimary !== undefined && before.siteId === site.id;
  const undoesDemotion = isOwnLog && overridden.length === 0;
  const lineage = undoesDemotion
    ? { ...before, generation }
    : successorOf([before, ...overridden], { siteId: site.id, generation });
  const offset = isOwnLog ? currentTimeline(set.history).offset : position.wal - index;
  const timeline = { id, siteId: site.id, generation, promotedMs: nowMs, start: position.wal, offset };
  // After a handover the former primary follows in a moment, and writes wait for it from the first one on.
  const handedOver = isLossless ? [{ id: before.siteId, index, isStreaming: true }] : [];
  const followers = undoesDemotion ? site.followers : handedOver;
  // After a disaster there may be no secondary to wait for, and the site has to serve.
  const isPlanned = isLossless || (undoesDemotion && !site.primary);
  const config = { ...set.config, ...(!isPlanned && { strict: false }) };
  const conflicts = undoesDemotion ? site.conflicts : undefined;
  const replacedIds = isPlanned ? [] : [before, ...overridden].map(({ siteId }) => siteId);
  const sites = membersAfterPromotion(set, replacedIds);
  const siteIds = takeover.silentIds.filter((silent) => sites.some((one) => one.id === silent && !one.state));
  const unconfirmed = siteIds.length > 0 ? { siteIds, cause: 'overridden' as const, epoch } : undefined;
  return {
    site: { ...membershipOf(site), mode: 'primary', followers, epoch, conflicts, unconfirmed },
    set: withSelf({ ...set, sites, config, lineage, history: withTimeline(set.history, timeline) }, site, addresses),
    position: null,
    rotatesKey: true,
    isLossless,
  };
}

const otherConflicts = ({ conflicts = [] }: SiteRecord, { id }: KnownPrimary): readonly KnownPrimary[] =>
  conflicts.filter((other) => other.id !== id);

/** The record of a primary that has found another one, with an ambiguous history. */
export const inConflict = (site: SiteRecord, other: KnownPrimary): SiteRecord => ({
  ...site,
  conflicts: [...otherConflicts(site, other), other],
});

/** A primary records another one as its predecessor, so that all sites agree on their order. */
export function superseding(site: SiteRecord, set: ReplicationSet, other: KnownPrimary): Change {
  const [own, theirs] = [lineageOf(set), lineageOfPrimary(other)];
  const generation = Math.max(own.generation, theirs.generation + 1);
  const history = set.history.map((one) => (one.generation === own.generation ? { ...one, generation } : one));
  return {
    site: { ...site, conflicts: otherConflicts(site, other) },
    set: { ...set, history, lineage: withPredecessors({ ...own, generation }, [theirs]) },
  };
}

/** A secondary follows another primary. */
export function redirected(site: SiteRecord, { position }: Records, primary: KnownPrimary): Change {
  // More follows the position now.
  const moved = position && { position: { ...position, isFinal: false } };
  return { site: { ...site, primary, primaryAddresses: undefined }, ...moved };
}

/** A secondary's record once its copy is a state of its primary's history. */
export const following = (site: SiteRecord): SiteRecord => ({
  ...site,
  followers: [],
  formerPrimary: undefined,
  conflicts: undefined,
  resync: undefined,
});
