import { SerialQueue, assert } from '@coffer/kernel';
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
import { claimOf } from './claims.ts';
import { unconfirmedOf } from './confirmation.ts';
import { dismissed, isRevocable, performanceDisabled } from './enrollment.ts';
import { currentTimeline } from './history.ts';
import { replacedPrimary, withMemberState } from './member-states.ts';
import type { SiteCalls } from './messages.ts';
import { performanceOf, reconfigured, withPerformance } from './performance.ts';
import type { SiteDeps } from './ports.ts';
import { refuseUnsafePromotion } from './promotion-checks.ts';
import { dataLossOf, pollSites } from './promotion-evidence.ts';
import type { DataLoss } from './promotion-evidence.ts';
import { DEFAULT_PERFORMANCE, enabledSite } from './records.ts';
import type { KnownPrimary, PerformanceConfig, ReplicationConfig, SiteRecord } from './records.ts';
import { Replica, copyAgeMs } from './replica.ts';
import { ReplicationError, rejected } from './replication-error.ts';
import { requireNoHold } from './restore-hold.ts';
import { RoleKeeper } from './role-keeper.ts';
import { Shipper } from './shipper.ts';
import { asPrimary, asSecondary, momentOf, ownAddresses, siteContext } from './site-context.ts';
import type { SiteContext } from './site-context.ts';
import { founded, promoted, readdressed } from './transitions.ts';
import type { Membership } from './transitions.ts';

const NAME_LENGTH = 32;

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
  readonly #role: RoleKeeper;
  #stopWatching: (() => void) | undefined;
  #stopAnnouncing: CancelTimer | undefined;
  #announcingAs: SiteRecord['mode'] | undefined;
  shipper: Shipper;
  replica: Replica | undefined;

  constructor(deps: SiteDeps) {
    this.context = siteContext(deps, this.#stopping.signal, () => this.#role.isReturning());
    this.shipper = new Shipper(this.context);
    this.#role = new RoleKeeper(this.context, {
      shipper: () => this.shipper,
      replica: () => this.replica,
      stopReplica: () => this.#stopReplica(),
      operation: (work) => this.#operation(work),
    });
  }

  /** @param wasDown the cluster has had no leader for a while, so another site may have been promoted */
  start(wasDown: boolean): Promise<void> {
    return this.#operation(() => this.#role.start(wasDown));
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
          if (admitted) this.#role.noteAgreement(admitted.id);
          if (former) await this.#role.settle(former.id);
          return primary;
        }),
      pull: async (request, signal) => {
        if (this.#role.conflictWith(id())) await this.#operation(() => this.#role.settle(id()));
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
        await this.#role.consider(claimOf(id(), request));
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
      await update(() => founded(site, disabled?.ownerId ?? store.clusterId, momentOf(this.context, advertised)));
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
      return (await this.#role.settle(id)) || isFound;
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
      if (this.#record()?.formerPrimary !== 'demoted') await this.#role.stepDown(undefined);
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
    await this.#role.endPause();
  }

  // ---- on a secondary

  enableSecondary(invitation: Invitation, advertised: string | undefined): Promise<void> {
    return this.#operation(async () => {
      const mode = this.#record()?.mode;
      if (mode) throw rejected(`this cluster is already a DR ${mode}`);
      const site = await activate(this.context, invitation, advertised);
      await this.context.update(() => ({ site, set: null, position: null }));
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
        return promoted(site, records.set, takeover, momentOf(this.context, site.advertised));
      });
      this.shipper = new Shipper(this.context);
      this.#role.forgetOutage();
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

  // ---- running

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
      this.#stopAnnouncing = site && clock.every(ANNOUNCE_MS, () => this.#role.announce());
      this.#role.announce();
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
}
