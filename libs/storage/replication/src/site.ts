import { AssertionFailure, SerialQueue, assert } from '@coffer/kernel';
import type { CancelTimer } from '@coffer/kernel';
import type { Invitation } from './activation-token.ts';
import { activate, admit, invite } from './activation.ts';
import {
  ANNOUNCE_MS,
  announceDeparture,
  announceTo,
  findPrimary,
  otherSites,
  primaryAt,
  replyTo,
} from './announcer.ts';
import { claimOf, claimOfCaller } from './claims.ts';
import { awaitsConfirmation, possibleSuccessors, unconfirmedOf, withSilentSites } from './confirmation.ts';
import { dismissed, isRevocable, performanceDisabled } from './enrollment.ts';
import { isNewPrimary, primaryVerdict } from './fencing.ts';
import type { Claim, Verdict } from './fencing.ts';
import { currentTimeline } from './history.ts';
import { memberState, replacedPrimary, withMemberState } from './member-states.ts';
import { NO_TIMELINE } from './messages.ts';
import type { SiteCalls } from './messages.ts';
import { performanceOf, reconfigured, withPerformance } from './performance.ts';
import type { SiteDeps } from './ports.ts';
import { refuseUnsafePromotion } from './promotion-checks.ts';
import { dataLossOf, pollSites } from './promotion-evidence.ts';
import type { DataLoss } from './promotion-evidence.ts';
import { DEFAULT_PERFORMANCE, enabledSite } from './records.ts';
import type { KnownPrimary, Peer, PerformanceConfig, ReplicationConfig, SiteRecord, Unconfirmed } from './records.ts';
import { Replica, copyAgeMs } from './replica.ts';
import { ReplicationError, rejected } from './replication-error.ts';
import { requireNoHold } from './restore-hold.ts';
import { Shipper } from './shipper.ts';
import { asPrimary, asSecondary, ownAddresses, siteContext } from './site-context.ts';
import type { SiteContext } from './site-context.ts';
import {
  elected,
  founded,
  inConflict,
  promoted,
  readdressed,
  redirected,
  steppedDown,
  superseding,
} from './transitions.ts';
import type { Membership, Moment } from './transitions.ts';

/** How long a primary that was down counts as returning, and may hold back its background work for a secondary. */
export const PAUSE_MS = 15 * 60_000;
/** How long a secondary's confirmation lasts, in milliseconds: longer than an election there. */
const CONFIRMED_MS = 10_000;
const NAME_LENGTH = 32;
const UNCONFIRMED = 'the role of this DR primary is unconfirmed: secondaries are silent';

/** Where a secondary is to find its primary: see `Site.updatePrimary`. */
export type PrimaryUpdate =
  | { readonly kind: 'token'; readonly invitation: Invitation }
  | { readonly kind: 'addresses'; readonly clusterAddresses: readonly string[] }
  | { readonly kind: 'known' | 'forget' };

/** What a promotion began with. */
export interface Promotion {
  readonly wal: number;
  readonly generation: number;
  readonly dataLoss: DataLoss;
  /** See `copyAgeMs`; 0 if nothing was lost. */
  readonly ageMs: number | undefined;
}

/**
 * One site of a replication set, on its Raft leader and for one term. It keeps nothing that the next leader needs:
 * each change of role is one batch. Operations reject with a ReplicationError, or as the store does.
 */
export class Site {
  readonly context: SiteContext;
  readonly #stopping = new AbortController();
  readonly #operations = new SerialQueue();
  /** Sites that have answered since this node leads, and know of no later primary, with the monotonic time. */
  readonly #agreed = new Map<string, number>();
  readonly #announcing = new Set<string>();
  #stopWatching: (() => void) | undefined;
  #stopAnnouncing: CancelTimer | undefined;
  #announcingAs: SiteRecord['mode'] | undefined;
  /** When this primary came back from an outage, by the monotonic clock. */
  #returnedMs = Number.NEGATIVE_INFINITY;
  shipper: Shipper;
  replica: Replica | undefined;

  constructor(deps: SiteDeps) {
    const isReturning = (): boolean =>
      deps.clock.monotonicMs() - this.#returnedMs < PAUSE_MS || this.#record()?.pausedUntilMs !== undefined;
    this.context = siteContext(deps, this.#stopping.signal, isReturning);
    this.shipper = new Shipper(this.context);
  }

  /** @param wasDown the cluster has had no leader for a while, so another site may have been promoted */
  start(wasDown: boolean): Promise<void> {
    return this.#operation(async () => {
      const { store, update, clock } = this.context;
      if (this.#record()?.mode !== 'primary') return;
      if (wasDown) this.#returnedMs = clock.monotonicMs();
      const answers = wasDown ? await Promise.all(otherSites(this.context).map((peer) => this.#ask(peer))) : [];
      // Also before it is fenced: its log may have gone back, and its position must not pass for an earlier one.
      await update((records) => {
        const { site, set } = asPrimary(records);
        if (site.epoch === store.epoch) return undefined;
        const pauses = wasDown && answers.includes(undefined) && !this.#isAgreed(site);
        const pausedUntilMs = pauses ? clock.nowMs() + PAUSE_MS : site.pausedUntilMs;
        // Entries of later leaders may stand where a log that went back once had writes.
        const index = store.log.endOfTerm(site.epoch ?? store.epoch);
        const unconfirmed = wasDown ? this.#unconfirmedAtStartup(answers) : this.#unconfirmed();
        return elected({ ...site, pausedUntilMs, unconfirmed }, set, { ...this.#moment(site.advertised), index });
      });
      // What a primary says of itself counts before what others report of it.
      const order = (claim: Claim | undefined): number => Number(claim?.state === 'reported');
      for (const claim of answers.toSorted((one, other) => order(one) - order(other))) await this.#heed(claim, true);
      store.allowWrites(this.#record()?.mode === 'primary');
      this.#logStart();
    });
  }

  #logStart(): void {
    const { store, log } = this.context;
    const sites = unconfirmedOf(store.records())?.siteIds.join();
    if (sites) log.warn(UNCONFIRMED, { sites });
    // A primary that awaits confirmation has no time limit.
    if (this.#record()?.pausedUntilMs !== undefined && !awaitsConfirmation(store.records()))
      log.warn('a DR secondary does not respond: clients are served, but background work waits for up to 15 minutes');
  }

  /** Takes effect at once: what is under way fails. */
  stop(): void {
    this.#stopping.abort(new ReplicationError('unreachable', 'this node is no longer the active node'));
    this.#stopWatching?.();
    this.#stopAnnouncing?.();
  }

  /** The calls of the site, or the holder of the activation token, that has this certificate. */
  callsOf(certificate: string): SiteCalls {
    const id = (): string => {
      const peer = otherSites(this.context).find((one) => one.certificate === certificate);
      if (!peer) throw rejected('the other cluster does not know this site: it may have been revoked');
      return peer.id;
    };
    return {
      activate: (request) =>
        this.#operation(async () => {
          const former = this.context.store.records().set?.sites.find((one) => one.clusterId === request.clusterId);
          const primary = await admit(this.context, this.shipper.acknowledgements, certificate, request);
          const admitted = otherSites(this.context).find((one) => one.certificate === request.certificate);
          if (admitted) this.#agreed.set(admitted.id, this.context.clock.monotonicMs());
          if (former) await this.#settle(former.id);
          return primary;
        }),
      pull: async (request, signal) => {
        if (request.timelineId !== NO_TIMELINE && this.#conflictWith(id()))
          await this.#operation(() => this.#settle(id()));
        return this.shipper.pull(id(), request, signal);
      },
      snapshot: async (request, signal) => this.shipper.snapshot(id(), request, signal),
      keys: async (request) => {
        id();
        return this.shipper.keys(request);
      },
      checksum: async (request) => this.shipper.checksum(id(), request),
      verify: async (_, signal) => {
        id();
        return this.shipper.verify(signal);
      },
      forward: async (call, signal) => this.shipper.forward(id(), call, signal),
      announce: async (request) => {
        if (request.hasLeft) {
          await this.#change((records) => withMemberState(records, id(), 'drill'));
          return { ...replyTo(this.context, request), hasLeft: this.#record()?.mode === 'primary' };
        }
        await this.#consider(await claimOfCaller(this.context, id(), request));
        return replyTo(this.context, request);
      },
    };
  }

  // ---- on a primary

  enablePrimary(advertised: string | undefined): Promise<void> {
    return this.#operation(async () => {
      const { store, update, random, newIdentity } = this.context;
      const before = store.records().site;
      if (before?.mode === 'secondary') throw rejected('this cluster is a DR secondary: promote or disable it first');
      if (before?.mode === 'primary') {
        if (advertised !== undefined)
          await update((records) => readdressed(records, advertised, ownAddresses(this.context, advertised)));
        return;
      }
      const disabled = before?.mode === 'disabled' ? before : undefined;
      requireNoHold(store.records());
      if (disabled?.isDrill) throw rejected('this cluster is in a drill: call sys/replication/dr/resume first');
      const site: Membership = {
        clusterId: store.clusterId,
        id: `site-${random.uuid().slice(0, 8)}`,
        setId: random.uuid(),
        serverName: `${random.base62(NAME_LENGTH).toLowerCase()}.dr.coffer.internal`,
        identity: await newIdentity(),
        advertised,
      };
      store.allowWrites(true);
      await update(() => founded(site, disabled?.ownerId ?? store.clusterId, this.#moment(advertised)));
    });
  }

  /** @param encode makes the token; if it throws, nothing is stored */
  invite(
    id: string,
    expiresMs: number,
    encode: (invitation: Invitation) => string,
    performance?: PerformanceConfig,
  ): Promise<string> {
    return this.#operation(() =>
      invite(this.context, this.shipper.acknowledgements, { id, expiresMs, performance }, encode),
    );
  }

  /** Calls the primary that this one replaced, which fences it. @returns its id unless it confirms that */
  async unfencedPrimary(): Promise<string | undefined> {
    const replaced = replacedPrimary(this.context.store.records());
    if (!replaced) return undefined;
    const answer = await announceTo(this.context, replaced, ANNOUNCE_MS);
    return answer && !answer.isSelf ? undefined : replaced.id;
  }

  /** @returns whether a site, a conflicting primary or an unused token had this id */
  revoke(id: string): Promise<boolean> {
    return this.#operation(async () => {
      const isFound = isRevocable(asPrimary(this.context.store.records()).set, id);
      if (isFound) await this.context.update((records) => dismissed(records, id, this.context.clock.nowMs()));
      return (await this.#settle(id)) || isFound;
    });
  }

  configure(change: Partial<ReplicationConfig>): Promise<void> {
    return this.#operation(() =>
      this.context.update((records) => {
        const { set } = asPrimary(records);
        return { set: { ...set, config: { ...set.config, ...change } } };
      }),
    );
  }

  /** This primary will serve clients as a secondary, too. */
  enablePerformance(): Promise<void> {
    return this.#change((records) => {
      const { site, set } = asPrimary(records);
      return performanceOf(records) ? undefined : { set: withPerformance(set, site.id, DEFAULT_PERFORMANCE) };
    });
  }

  configurePerformance(id: string, change: Partial<PerformanceConfig>): Promise<void> {
    const { clock } = this.context;
    return this.#change((records) => ({ set: reconfigured(asPrimary(records).set, id, change, clock.nowMs()) }));
  }

  disablePerformance(): Promise<void> {
    return this.#change((records) => enabledSite(records) && performanceDisabled(records, this.context.clock.nowMs()));
  }

  #change(change: Parameters<SiteContext['update']>[0]): Promise<void> {
    return this.#operation(() => this.context.update(change));
  }

  /** Stops all writes, and waits for the secondaries. @returns those that have the last write */
  async demote(withinMs: number): Promise<readonly string[]> {
    await this.#operation(async () => {
      if (this.#record()?.formerPrimary !== 'demoted') await this.#stepDown(undefined);
    });
    const { acknowledgements } = this.shipper;
    return acknowledgements.handedOver(this.#record()?.followers.length ? withinMs : 0);
  }

  disablePrimary(): Promise<void> {
    return this.#operation(() =>
      this.context.update((records) => {
        if (!enabledSite(records)) return undefined;
        const { site, set } = asPrimary(records);
        return { site: { clusterId: site.clusterId, mode: 'disabled', ownerId: set.ownerId }, set: null };
      }),
    );
  }

  /** Lets clients and background work in, after a drill or without the confirmation of a secondary. */
  async resume(): Promise<void> {
    await this.context.update((records) => {
      const before = unconfirmedOf(records);
      return before && { site: { ...asPrimary(records).site, unconfirmed: { ...before, cause: 'overridden' } } };
    });
    await this.#endPause();
  }

  #endPause(): Promise<void> {
    return this.context.update(({ site }) => {
      if (site?.mode === 'disabled') return site.isDrill ? { site: { ...site, isDrill: undefined } } : undefined;
      return site?.pausedUntilMs === undefined ? undefined : { site: { ...site, pausedUntilMs: undefined } };
    });
  }

  // ---- on a secondary

  enableSecondary(invitation: Invitation, advertised: string | undefined): Promise<void> {
    return this.#operation(async () => {
      const mode = this.#record()?.mode;
      if (mode) throw rejected(`this cluster is already a DR ${mode}`);
      const site = await activate(this.context, invitation, advertised);
      await this.context.update(() => ({ site, set: null, position: null, raisesFormat: true }));
    });
  }

  /** A former primary, and a site that gets a token, gives up writes that the primary lacks: see `bootstrap`. */
  updatePrimary(change: PrimaryUpdate): Promise<void> {
    return this.#changeSecondary(async (before) => {
      if (change.kind === 'forget') return { isDetached: true };
      if (change.kind === 'token') {
        if (change.invitation.setId !== before.setId)
          throw rejected('token: it is of another replication set. To join that, disable this secondary first');
        const { id, identity, primary } = await activate(this.context, change.invitation, before.advertised);
        return { id, identity, primary, primaryAddresses: undefined, isDetached: false, resync: 'if-diverged' };
      }
      const primary =
        change.kind === 'addresses'
          ? await primaryAt(this.context, change.clusterAddresses)
          : await this.#primaryOf(before);
      if (!primary) throw rejected('no primary is known: give token or update_primary_addrs');
      const primaryAddresses = change.kind === 'addresses' ? change.clusterAddresses : before.primaryAddresses;
      const resync = before.formerPrimary ? 'if-diverged' : before.resync;
      return { primary, primaryAddresses, isDetached: false, resync };
    });
  }

  /** A demoted site that has no successor looks for one: that is how an operator settles a conflict. */
  async #primaryOf({ primary }: SiteRecord): Promise<KnownPrimary | undefined> {
    return primary ?? findPrimary(this.context, otherSites(this.context));
  }

  /** Replaces the copy with a new snapshot, even if it has diverged. */
  resync(): Promise<void> {
    return this.#changeSecondary(({ primary }) => {
      if (!primary) throw rejected('no primary is known: call update-primary first');
      return { resync: 'now', isDetached: false };
    });
  }

  promote(force: boolean, advertised: string | undefined): Promise<Promotion> {
    return this.#operation(async () => {
      const { store, update, clock, log } = this.context;
      const before = asSecondary(store.records());
      if (!store.records().position) throw rejected('this secondary has no copy yet: wait for its first snapshot');
      const responses = await pollSites(this.context);
      if (!force) refuseUnsafePromotion(this.context, this.replica, responses);
      const { replica } = this;
      await this.#stopReplica();
      const { position } = store.records();
      assert(position !== undefined, 'a secondary keeps its copy');
      const dataLoss = dataLossOf(store.records(), responses);
      const isLossless = dataLoss === 'none';
      const ageMs = isLossless ? 0 : copyAgeMs(store.records(), replica?.contact, clock);
      const known = [before.primary, ...(before.conflicts ?? []), ...responses.map(({ claim }) => claim?.primary)];
      const overridden = force ? known.filter((primary) => primary !== undefined) : [];
      const silentIds = responses.flatMap(({ peer, announcement }) => (announcement ? [] : [peer.id]));
      await update((records) => {
        const site = { ...asSecondary(records), advertised: advertised ?? before.advertised };
        assert(records.set !== undefined, 'a copy holds the replication set');
        const takeover = { position, isLossless, overridden, silentIds };
        return promoted(site, records.set, takeover, this.#moment(site.advertised));
      });
      this.shipper = new Shipper(this.context);
      this.#returnedMs = Number.NEGATIVE_INFINITY;
      store.allowWrites(true);
      const { generation } = currentTimeline(asPrimary(store.records()).set.history);
      const { wal } = position;
      log.warn('this cluster was promoted to DR primary', { generation, wal, lossless: isLossless });
      return { wal, generation, dataLoss, ageMs };
    });
  }

  /** Leaves the set. With a copy, that begins a drill. @returns whether this call has told the primary */
  disableSecondary(): Promise<boolean> {
    return this.#operation(async () => {
      if (!this.#record()) return false;
      const former = asSecondary(this.context.store.records());
      await this.#stopReplica();
      await this.context.update((records) => {
        const { clusterId, wasDrill } = asSecondary(records);
        const isDrill = records.position !== undefined || wasDrill;
        return { site: { clusterId, mode: 'disabled', isDrill }, set: null, position: null, rotatesKey: true };
      });
      // Only now: a primary must wait for any site that can still be promoted.
      return announceDeparture(this.context, former);
    });
  }

  async #changeSecondary(
    change: (before: SiteRecord) => Partial<SiteRecord> | Promise<Partial<SiteRecord>>,
  ): Promise<void> {
    await this.#operation(async () => {
      const changed = await change(asSecondary(this.context.store.records()));
      await this.#stopReplica();
      await this.context.update((records) => {
        // The primary no longer waits for the former enrollment, so that must not serve.
        const position = changed.identity && records.position && { ...records.position, freshness: undefined };
        return { site: { ...asSecondary(records), ...changed }, ...(position && { position }) };
      });
    });
  }

  // ---- fencing

  async #ask(peer: Peer): Promise<Claim | undefined> {
    const claim = await claimOf(this.context, peer.id, await announceTo(this.context, peer, ANNOUNCE_MS));
    if (claim && this.#verdict(claim) === 'ignore' && !this.#conflictWith(claim.primary.id))
      this.#agreed.set(peer.id, this.context.clock.monotonicMs());
    return claim;
  }

  #isAgreed({ followers }: SiteRecord): boolean {
    return followers.every(({ id }) => this.#agreed.has(id) || this.shipper.acknowledgements.isConnected(id));
  }

  #unconfirmedAtStartup(claims: readonly (Claim | undefined)[]): Unconfirmed | undefined {
    const { store } = this.context;
    const isReplaced = claims.some((claim) => claim && ['fence', 'yield'].includes(this.#verdict(claim, true)));
    const siteIds = possibleSuccessors(store.records()).filter((id) => !this.#agreed.has(id));
    if (!isReplaced && siteIds.length === 0) return undefined;
    return { siteIds, cause: isReplaced ? 'replaced' : 'startup', epoch: store.epoch };
  }

  /** A new leader gives the secondaries that had confirmed its predecessor time to find it. */
  #unconfirmed(): Unconfirmed | undefined {
    const { store, clock } = this.context;
    const { acknowledgements } = this.shipper;
    const before = unconfirmedOf(store.records());
    const isSilent = (id: string): boolean => {
      const assumedMs = before?.siteIds.includes(id) ? undefined : acknowledgements.sinceMs;
      const times = [assumedMs, this.#agreed.get(id), acknowledgements.of(id)?.heardMs];
      return times.every((ms) => ms === undefined || clock.monotonicMs() - ms >= CONFIRMED_MS);
    };
    return withSilentSites(store.records(), possibleSuccessors(store.records()).filter(isSilent), store.epoch);
  }

  /** Stored, so that standbys and the next leader know it. */
  #updateConfirmation(): Promise<void> {
    return this.context.update((records) => {
      const site = enabledSite(records);
      if (site?.mode !== 'primary') return undefined;
      const unconfirmed = this.#unconfirmed();
      const sites = unconfirmed?.siteIds.join();
      if (sites === unconfirmedOf(records)?.siteIds.join()) return undefined;
      if (sites) this.context.log.warn(UNCONFIRMED, { sites });
      return { site: { ...site, unconfirmed } };
    });
  }

  #verdict(claim: Claim, isStarting = false): Verdict {
    const records = this.context.store.records();
    const state = this.context.isReturning() ? 'returning' : 'serving';
    if (records.site?.mode === 'primary') return primaryVerdict(records, claim, isStarting ? 'starting' : state);
    const isServing = this.replica?.phase === 'streaming' && !records.position?.isFinal;
    return isNewPrimary(records, claim, isServing) ? 'follow' : 'ignore';
  }

  /** Most claims change nothing, and do not wait for the operation under way. */
  async #consider(claim: Claim | undefined): Promise<void> {
    if (claim && this.#verdict(claim) !== 'ignore') await this.#operation(() => this.#heed(claim));
  }

  async #heed(claim: Claim | undefined, isStarting = false): Promise<void> {
    if (!claim) return;
    const { update, log } = this.context;
    const { primary } = claim;
    const verdict = this.#verdict(claim, isStarting);
    if (verdict === 'conflict' || verdict === 'yield')
      log.error('conflicting DR primaries: choose one, and call demote and update-primary on the other', {
        site: primary.id,
      });
    switch (verdict) {
      case 'ignore':
        return;
      case 'fence':
      case 'yield':
        return this.#stepDown(primary, verdict === 'yield');
      case 'conflict':
        return update((records) => ({ site: inConflict(asPrimary(records).site, primary) }));
      case 'supersede':
        return this.#supersede(primary);
      case 'follow':
        await this.#stopReplica();
        await update((records) => redirected(asSecondary(records), records, primary));
        log.info('another site has become the DR primary', { site: primary.id });
    }
  }

  #conflictWith(id: string): KnownPrimary | undefined {
    const site = this.#record();
    return site?.mode === 'primary' ? site.conflicts?.find((other) => other.id === id) : undefined;
  }

  /** A site follows this one, or has left the set. @returns whether that has ended a conflict */
  async #settle(id: string): Promise<boolean> {
    const other = this.#conflictWith(id);
    if (other) await this.#supersede(other);
    return other !== undefined;
  }

  async #supersede(other: KnownPrimary): Promise<void> {
    await this.context.update((records) => {
      const { site, set } = asPrimary(records);
      return superseding(site, set, other);
    });
    this.context.log.info('this cluster stays the DR primary in place of another site', { site: other.id });
  }

  async #stepDown(successor: KnownPrimary | undefined, isConflict = false): Promise<void> {
    const { store, update, clock, log } = this.context;
    asPrimary(store.records());
    store.allowWrites(false);
    try {
      await update(async (records) => {
        const { site, set } = asPrimary(records);
        // Batches take effect in order: all that were under way lie before this empty one.
        const index = await store.commit({});
        const own = successor && isConflict ? inConflict(site, successor) : site;
        return steppedDown(own, set, { index, nowMs: clock.nowMs() }, successor);
      });
    } catch (error) {
      // A leader that knows of a successor writes no more, even if it could not store that.
      if (!successor && !this.context.signal.aborted) store.allowWrites(true);
      throw error;
    }
    if (successor) log.error('another site was promoted: this cluster is fenced', { site: successor.id });
    else log.warn('this cluster was demoted to DR secondary');
  }

  #announce(): void {
    const { clock, store } = this.context;
    const site = this.#record();
    if (!site) return;
    const { pausedUntilMs } = site;
    // More than the whole pause: the clock was ahead when it began.
    const leftMs = (pausedUntilMs ?? NaN) - clock.nowMs();
    const isOver = pausedUntilMs !== undefined && (leftMs <= 0 || leftMs > PAUSE_MS || this.#isAgreed(site));
    if (isOver && !awaitsConfirmation(store.records())) this.#inBackground(this.#endPause());
    // Behind an activation that is under way, whose site has had no chance to respond.
    if (site.mode === 'primary') this.#inBackground(this.#operation(() => this.#updateConfirmation()));
    for (const peer of this.#silentSites(site)) {
      if (this.#announcing.has(peer.id)) continue;
      this.#announcing.add(peer.id);
      this.#inBackground(this.#poll(peer).finally(() => this.#announcing.delete(peer.id)));
    }
  }

  async #poll(peer: Peer): Promise<void> {
    const claim = await this.#ask(peer);
    await this.#consider(claim);
    if (claim?.state !== 'reported' && claim?.state !== 'demoted') return;
    await this.#change((records) => {
      const wasUnfenced = records.site?.mode === 'primary' && memberState(records, peer.id) === 'unfenced';
      return wasUnfenced ? withMemberState(records, peer.id, 'fenced') : undefined;
    });
  }

  /** A secondary asks its former primary for the next one: without a copy, it knows no other site. */
  #silentSites({ mode, primary }: SiteRecord): readonly Peer[] {
    const isInterrupted = Boolean(this.replica?.error) || this.context.store.records().position?.isFinal === true;
    if (mode === 'secondary') return primary && this.replica && isInterrupted ? [primary] : [];
    return otherSites(this.context).filter(({ id }) => !this.shipper.acknowledgements.isConnected(id));
  }

  // ---- running

  #inBackground(work: Promise<void>): void {
    void work.catch((error: unknown) => {
      if (error instanceof AssertionFailure) throw error;
      if (!this.context.signal.aborted) this.context.log.warn('a replication task failed; retrying', { error });
    });
  }

  /** Runs one operation at a time. After each, what runs in the background fits the records again. */
  #operation<T>(work: () => Promise<T>): Promise<T> {
    return this.#operations.take(async () => {
      this.context.signal.throwIfAborted();
      try {
        return await work();
      } finally {
        if (!this.context.signal.aborted) this.#reconcile();
      }
    });
  }

  #reconcile(): void {
    const { store, clock } = this.context;
    const site = this.#record();
    if (site) this.#stopWatching ??= store.onApplied(() => this.shipper.wake());
    if (site?.mode !== this.#announcingAs) {
      this.#announcingAs = site?.mode;
      this.#stopAnnouncing?.();
      this.#stopAnnouncing = site && clock.every(ANNOUNCE_MS, () => this.#announce());
      this.#announce();
    }
    const waitsForOperator = site?.isDetached === true || (site?.formerPrimary === 'fenced' && !site.resync);
    if (site?.mode === 'secondary' && site.primary && !waitsForOperator)
      this.replica ??= new Replica(this.context, site.primary);
  }

  async #stopReplica(): Promise<void> {
    await this.replica?.stop();
    this.replica = undefined;
  }

  #record(): SiteRecord | undefined {
    return enabledSite(this.context.store.records());
  }

  #moment(advertised: string | undefined): Moment {
    const { store, random, clock } = this.context;
    const addresses = ownAddresses(this.context, advertised);
    return {
      timelineId: random.uuid(),
      index: store.appliedIndex(),
      epoch: store.epoch,
      nowMs: clock.nowMs(),
      addresses,
    };
  }
}
