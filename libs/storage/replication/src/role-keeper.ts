import { AssertionFailure } from '@coffer/kernel';
import { ANNOUNCE_MS, announceTo, otherSites } from './announcer.ts';
import { claimOf } from './claims.ts';
import { awaitsConfirmation, possibleSuccessors, unconfirmedOf, withSilentSites } from './confirmation.ts';
import { isNewPrimary, primaryVerdict } from './fencing.ts';
import type { Claim, Verdict } from './fencing.ts';
import { memberState, withMemberState } from './member-states.ts';
import { enabledSite } from './records.ts';
import type { KnownPrimary, Peer, SiteRecord, Unconfirmed } from './records.ts';
import type { Replica } from './replica.ts';
import type { Shipper } from './shipper.ts';
import { asPrimary, asSecondary, momentOf } from './site-context.ts';
import type { SiteContext } from './site-context.ts';
import { elected, inConflict, redirected, steppedDown, superseding } from './transitions.ts';

/** How long a primary that was down counts as returning, and may hold back its background work for a secondary. */
export const PAUSE_MS = 15 * 60_000;
/** How long a secondary's confirmation lasts, in milliseconds: longer than an election there. */
const CONFIRMED_MS = 10_000;
const UNCONFIRMED = 'the role of this DR primary is unconfirmed: secondaries are silent';

/** What the keeper needs of its `Site`, whose shipper and replica change with its role. */
interface SiteParts {
  shipper(): Shipper;
  replica(): Replica | undefined;
  stopReplica(): Promise<void>;
  /** Runs `work` when no other operation of the site is under way. */
  operation(work: () => Promise<void>): Promise<void>;
}

/** Compares a site's role with what the other sites claim, and confirms it, fences it or follows another primary. */
export class RoleKeeper {
  readonly #context: SiteContext;
  readonly #site: SiteParts;
  /** Sites that have answered since this node leads, and know of no later primary, with the monotonic time. */
  readonly #agreed = new Map<string, number>();
  readonly #announcing = new Set<string>();
  /** When this primary came back from an outage, by the monotonic clock. */
  #returnedMs = Number.NEGATIVE_INFINITY;

  constructor(context: SiteContext, site: SiteParts) {
    this.#context = context;
    this.#site = site;
  }

  /** Asks the other sites before a primary takes writes. Call it in an operation. */
  async start(wasDown: boolean): Promise<void> {
    const { store, update, clock } = this.#context;
    if (this.#record()?.mode !== 'primary') return;
    if (wasDown) this.#returnedMs = clock.monotonicMs();
    const answers = wasDown ? await Promise.all(otherSites(this.#context).map((peer) => this.#ask(peer))) : [];
    // Also before it is fenced: its log may have gone back, and its position must not pass for an earlier one.
    await update((records) => {
      const { site, set } = asPrimary(records);
      if (site.epoch === store.epoch) return undefined;
      const pauses = wasDown && answers.includes(undefined) && !this.#isAgreed(site);
      const pausedUntilMs = pauses ? clock.nowMs() + PAUSE_MS : site.pausedUntilMs;
      // Entries of later leaders may stand where a log that went back once had writes.
      const index = store.log.endOfTerm(site.epoch ?? store.epoch);
      const unconfirmed = wasDown ? this.#unconfirmedAtStartup(answers) : this.#unconfirmed();
      return elected({ ...site, pausedUntilMs, unconfirmed }, set, {
        ...momentOf(this.#context, site.advertised),
        index,
      });
    });
    // What a primary says of itself counts before what others report of it.
    const order = (claim: Claim | undefined): number => Number(claim?.state === 'reported');
    for (const claim of answers.toSorted((one, other) => order(one) - order(other))) await this.#heed(claim, true);
    store.allowWrites(this.#record()?.mode === 'primary');
    this.#logStart();
  }

  #logStart(): void {
    const { store, log } = this.#context;
    const sites = unconfirmedOf(store.records())?.siteIds.join();
    if (sites) log.warn(UNCONFIRMED, { sites });
    // A primary that awaits confirmation has no time limit.
    if (this.#record()?.pausedUntilMs !== undefined && !awaitsConfirmation(store.records()))
      log.warn('a DR secondary does not respond: clients are served, but background work waits for up to 15 minutes');
  }

  /** See `SiteContext.isReturning`. */
  isReturning(): boolean {
    return (
      this.#context.clock.monotonicMs() - this.#returnedMs < PAUSE_MS || this.#record()?.pausedUntilMs !== undefined
    );
  }

  forgetOutage(): void {
    this.#returnedMs = Number.NEGATIVE_INFINITY;
  }

  noteAgreement(siteId: string): void {
    this.#agreed.set(siteId, this.#context.clock.monotonicMs());
  }

  endPause(): Promise<void> {
    return this.#context.update(({ site }) => {
      if (site?.mode === 'disabled') return site.isDrill ? { site: { ...site, isDrill: undefined } } : undefined;
      return site?.pausedUntilMs === undefined ? undefined : { site: { ...site, pausedUntilMs: undefined } };
    });
  }

  async #ask(peer: Peer): Promise<Claim | undefined> {
    const claim = claimOf(peer.id, await announceTo(this.#context, peer, ANNOUNCE_MS));
    if (claim && this.#verdict(claim) === 'ignore' && !this.conflictWith(claim.primary.id)) this.noteAgreement(peer.id);
    return claim;
  }

  #isAgreed({ followers }: SiteRecord): boolean {
    return followers.every(({ id }) => this.#agreed.has(id) || this.#site.shipper().acknowledgements.isConnected(id));
  }

  #unconfirmedAtStartup(claims: readonly (Claim | undefined)[]): Unconfirmed | undefined {
    const { store } = this.#context;
    const isReplaced = claims.some((claim) => claim && ['fence', 'yield'].includes(this.#verdict(claim, true)));
    const siteIds = possibleSuccessors(store.records()).filter((id) => !this.#agreed.has(id));
    if (!isReplaced && siteIds.length === 0) return undefined;
    return { siteIds, cause: isReplaced ? 'replaced' : 'startup', epoch: store.epoch };
  }

  /** A new leader gives the secondaries that had confirmed its predecessor time to find it. */
  #unconfirmed(): Unconfirmed | undefined {
    const { store, clock } = this.#context;
    const { acknowledgements } = this.#site.shipper();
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
    return this.#context.update((records) => {
      const site = enabledSite(records);
      if (site?.mode !== 'primary') return undefined;
      const unconfirmed = this.#unconfirmed();
      const sites = unconfirmed?.siteIds.join();
      if (sites === unconfirmedOf(records)?.siteIds.join()) return undefined;
      if (sites) this.#context.log.warn(UNCONFIRMED, { sites });
      return { site: { ...site, unconfirmed } };
    });
  }

  #verdict(claim: Claim, isStarting = false): Verdict {
    const records = this.#context.store.records();
    const state = this.#context.isReturning() ? 'returning' : 'serving';
    if (records.site?.mode === 'primary') return primaryVerdict(records, claim, isStarting ? 'starting' : state);
    const isServing = this.#site.replica()?.phase === 'streaming' && !records.position?.isFinal;
    return isNewPrimary(records, claim, isServing) ? 'follow' : 'ignore';
  }

  /** Most claims change nothing, and do not wait for the operation under way. */
  async consider(claim: Claim | undefined): Promise<void> {
    if (claim && this.#verdict(claim) !== 'ignore') await this.#site.operation(() => this.#heed(claim));
  }

  async #heed(claim: Claim | undefined, isStarting = false): Promise<void> {
    if (!claim) return;
    const { update, log } = this.#context;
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
        return this.stepDown(primary, verdict === 'yield');
      case 'conflict':
        return update((records) => ({ site: inConflict(asPrimary(records).site, primary) }));
      case 'supersede':
        return this.#supersede(primary);
      case 'follow':
        await this.#site.stopReplica();
        await update((records) => redirected(asSecondary(records), records, primary));
        log.info('another site has become the DR primary', { site: primary.id });
    }
  }

  conflictWith(id: string): KnownPrimary | undefined {
    const site = this.#record();
    return site?.mode === 'primary' ? site.conflicts?.find((other) => other.id === id) : undefined;
  }

  /** A site follows this one, or has left the set. @returns whether that has ended a conflict */
  async settle(id: string): Promise<boolean> {
    const other = this.conflictWith(id);
    if (other) await this.#supersede(other);
    return other !== undefined;
  }

  async #supersede(other: KnownPrimary): Promise<void> {
    await this.#context.update((records) => {
      const { site, set } = asPrimary(records);
      return superseding(site, set, other);
    });
    this.#context.log.info('this cluster stays the DR primary in place of another site', { site: other.id });
  }

  async stepDown(successor: KnownPrimary | undefined, isConflict = false): Promise<void> {
    const { store, update, clock, log } = this.#context;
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
      if (!successor && !this.#context.signal.aborted) store.allowWrites(true);
      throw error;
    }
    if (successor) log.error('another site was promoted: this cluster is fenced', { site: successor.id });
    else log.warn('this cluster was demoted to DR secondary');
  }

  announce(): void {
    const { clock, store } = this.#context;
    const site = this.#record();
    if (!site) return;
    const { pausedUntilMs } = site;
    // More than the whole pause: the clock was ahead when it began.
    const leftMs = (pausedUntilMs ?? NaN) - clock.nowMs();
    const isOver = pausedUntilMs !== undefined && (leftMs <= 0 || leftMs > PAUSE_MS || this.#isAgreed(site));
    if (isOver && !awaitsConfirmation(store.records())) this.#inBackground(this.endPause());
    // Behind an activation that is under way, whose site has had no chance to respond.
    if (site.mode === 'primary') this.#inBackground(this.#site.operation(() => this.#updateConfirmation()));
    for (const peer of this.#silentSites(site)) {
      if (this.#announcing.has(peer.id)) continue;
      this.#announcing.add(peer.id);
      this.#inBackground(this.#poll(peer).finally(() => this.#announcing.delete(peer.id)));
    }
  }

  async #poll(peer: Peer): Promise<void> {
    const claim = await this.#ask(peer);
    await this.consider(claim);
    if (claim?.state !== 'reported' && claim?.state !== 'demoted') return;
    await this.#site.operation(() =>
      this.#context.update((records) => {
        const wasUnfenced = records.site?.mode === 'primary' && memberState(records, peer.id) === 'unfenced';
        return wasUnfenced ? withMemberState(records, peer.id, 'fenced') : undefined;
      }),
    );
  }

  /** A secondary asks its former primary for the next one: without a copy, it knows no other site. */
  #silentSites({ mode, primary }: SiteRecord): readonly Peer[] {
    const isInterrupted =
      Boolean(this.#site.replica()?.error) || this.#context.store.records().position?.isFinal === true;
    if (mode === 'secondary') return primary && this.#site.replica() && isInterrupted ? [primary] : [];
    return otherSites(this.#context).filter(({ id }) => !this.#site.shipper().acknowledgements.isConnected(id));
  }

  #inBackground(work: Promise<void>): void {
    void work.catch((error: unknown) => {
      if (error instanceof AssertionFailure) throw error;
      if (!this.#context.signal.aborted) this.#context.log.warn('a replication task failed; retrying', { error });
    });
  }

  #record(): SiteRecord | undefined {
    return enabledSite(this.#context.store.records());
  }
}
