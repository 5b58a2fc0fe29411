import { AssertionFailure, Backoff, NO_JITTER, messageOf, sleep } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { bootstrap, requireCopied } from './bootstrap.ts';
import { checksumOf } from './checksum.ts';
import type { Verification } from './checksum.ts';
import { Conditions } from './conditions.ts';
import { currentTimeline } from './history.ts';
import { CLOCK_SKEW_MS_MAX } from './messages.ts';
import type { Batches, ForwardCall, ForwardReply, SecondaryInfo } from './messages.ts';
import { performanceOf } from './performance.ts';
import type { SiteLink } from './ports.ts';
import type { Freshness, KnownPrimary, Position, Records, ReplicationSet, Timeline } from './records.ts';
import { ReplicationError, isDamage } from './replication-error.ts';
import { addressesOf, asSecondary, isSamePlace, ownAddresses } from './site-context.ts';
import type { SiteContext } from './site-context.ts';
import { following } from './transitions.ts';

/** Pauses after a failure, in milliseconds. A failed snapshot was costly for both sites. */
const RETRY_MS = { first: 50, most: 1000, snapshot: 5000 };
/** A comparison that did not come about is tried again after so long, in milliseconds. */
const VERIFY_RETRY_MS = 10_000;

const DIVERGED =
  'this cluster holds writes that the primary lacks, as after a restore of the primary or the promotion of another ' +
  'site. It keeps its copy: promote it, or call sys/replication/recover to replace the copy';

/** The last reply of the primary. */
export interface Contact {
  /** By the monotonic clock. */
  readonly heardMs: number;
  readonly roundTripMs: number;
  /** How far the primary's clock is ahead, in milliseconds. */
  readonly skewMs: number;
  readonly isCurrent: boolean;
  /** When the copy last had everything, by the primary's wall clock. */
  readonly currentMs: number;
}

/**
 * How long ago a secondary's copy was last known to have everything, in milliseconds.
 *
 * @returns undefined without a copy, or if the clocks of the sites cannot be compared
 */
export function copyAgeMs(records: Records, contact: Contact | undefined, clock: Clock): number | undefined {
  if (contact?.isCurrent) return clock.monotonicMs() - contact.heardMs + contact.roundTripMs;
  if (!records.position || (!contact && asSecondary(records).isClockSkewed)) return undefined;
  const ageMs = clock.nowMs() + (contact?.skewMs ?? 0) - (contact?.currentMs ?? records.position.timeMs);
  return ageMs < 0 ? undefined : ageMs;
}

/** The secondary's side of the stream: follows one primary until it is stopped. */
export class Replica {
  readonly #context: SiteContext;
  readonly #link: SiteLink;
  readonly #stopping = new AbortController();
  readonly #signal: AbortSignal;
  readonly #done: Promise<void>;
  readonly #verified: Conditions;
  /** By the monotonic clock. */
  #verifyAtMs = 0;
  #isVerifying = false;
  /** Why a comparison has failed, if one of the sites is damaged. */
  #damage: Error | undefined;
  phase: 'connecting' | 'snapshot' | 'streaming' | 'diverged' = 'connecting';
  /** Why the last attempt failed; empty after one that succeeded. */
  error = '';
  /** The primary responded to the last attempt, and rejected it. */
  isRejected = false;
  /** Since when attempts have not reached the primary, by the monotonic clock. */
  unreachableSinceMs: number | undefined;
  contact: Contact | undefined;
  /**
   * How far the primary's clock is ahead at least, in milliseconds. Unlike `Contact.skewMs`, it gives a time between
   * the last write that was copied and the primary's present, however the round trip is divided. Undefined until the
   * primary has responded.
   */
  minSkewMs: number | undefined;
  verification: Verification | undefined;

  constructor(context: SiteContext, primary: KnownPrimary) {
    this.#context = context;
    this.#signal = AbortSignal.any([context.signal, this.#stopping.signal]);
    this.#verified = new Conditions(context.clock);
    const { store } = context;
    this.#link = context.connect(asSecondary(store.records()), () => {
      const { primary: newest = primary, primaryAddresses = [] } = asSecondary(store.records());
      return { ...newest, clusterAddresses: [...primaryAddresses, ...newest.clusterAddresses] };
    });
    this.#done = this.#follow().finally(() => this.#link.close());
  }

  /** Resolves when nothing more of the primary can be committed. */
  stop(): Promise<void> {
    this.#stopping.abort(new Error('the replica was stopped'));
    return this.#done;
  }

  /** Compares both sites now. @returns undefined if that did not succeed in time @throws StorageError `corrupt` */
  async verify(withinMs: number): Promise<Verification | undefined> {
    await this.#verified.until(() => !this.#isVerifying, withinMs, this.#signal);
    const before = this.verification;
    this.#verifyAtMs = 0;
    const damageBefore = this.#damage;
    const hasEnded = (): boolean => this.verification !== before || this.#damage !== damageBefore;
    const isDone = await this.#verified.until(hasEnded, withinMs, this.#signal);
    if (this.#damage && this.#damage !== damageBefore) throw this.#damage;
    return isDone ? this.verification : undefined;
  }

  /** See `SiteCalls.forward`. */
  forward(call: ForwardCall, signal: AbortSignal): Promise<ForwardReply> {
    return this.#link.forward(call, signal);
  }

  async #follow(): Promise<void> {
    const { clock } = this.#context;
    const backoff = new Backoff(RETRY_MS.first, RETRY_MS.most, NO_JITTER);
    while (!this.#signal.aborted) {
      try {
        await this.#step();
        this.error = '';
        this.isRejected = false;
        backoff.reset();
      } catch (error) {
        if (error instanceof AssertionFailure) throw error;
        const isCostly = this.phase === 'snapshot' && !(error instanceof ReplicationError);
        this.#failed(error);
        if (error instanceof ReplicationError && error.code === 'rejected') await this.#stopServing();
        const pauseMs = backoff.next();
        // An abort only ends the pause.
        await sleep(clock, isCostly ? RETRY_MS.snapshot : pauseMs, this.#signal).catch(() => undefined);
      }
    }
  }

  #failed(error: unknown): void {
    if (this.#signal.aborted) return;
    const text = messageOf(error);
    if (text !== this.error) this.#context.log.warn('replication from the DR primary is interrupted', { reason: text });
    this.error = text;
    this.isRejected = this.phase !== 'diverged' && error instanceof ReplicationError && error.code === 'rejected';
    if (this.phase !== 'diverged') this.phase = 'connecting';
  }

  /** Standbys, and this node after a restart, know of a rejection only by the records. */
  async #stopServing(): Promise<void> {
    const { update, log } = this.#context;
    try {
      await update(({ position }) => position?.freshness && { position: { ...position, freshness: undefined } });
    } catch (error) {
      if (error instanceof AssertionFailure) throw error;
      if (!this.#signal.aborted) log.warn('failed to store that this site must not serve; retrying', { error });
    }
  }

  #info(): SecondaryInfo {
    const { store, clock } = this.#context;
    const { advertised } = asSecondary(store.records());
    return { ...store.capacity(), ...ownAddresses(this.#context, advertised), nowMs: clock.nowMs() };
  }

  async #step(): Promise<void> {
    const { store, clock } = this.#context;
    const { set, position } = store.records();
    if (!set || !position) return this.#bootstrap();
    const sentMs = clock.monotonicMs();
    const request = {
      ...this.#info(),
      timelineId: currentTimeline(set.history).id,
      wal: position.wal,
      isFinal: position.isFinal,
      roundTripMs: this.contact?.roundTripMs ?? 0,
      verifies: this.contact?.isCurrent === true && !this.#isVerifying && sentMs >= this.#verifyAtMs,
      maxStalenessMs: performanceOf(store.records())?.maxStalenessMs,
    };
    const reply = await this.#link.pull(request, this.#signal).catch((error: unknown) => {
      this.unreachableSinceMs ??= clock.monotonicMs();
      throw error;
    });
    this.unreachableSinceMs = undefined;
    this.#signal.throwIfAborted();
    const { resync } = asSecondary(store.records());
    if (reply.kind === 'diverged') {
      await this.#stopServing();
      if (resync) return this.#bootstrap(reply.history);
      this.phase = 'diverged';
      throw new ReplicationError('rejected', DIVERGED);
    }
    if (reply.kind === 'gap' || resync === 'now') return this.#bootstrap();
    const heardMs = clock.monotonicMs();
    const roundTripMs = Math.max(0, heardMs - sentMs - reply.heldMs);
    this.minSkewMs = reply.nowMs - clock.nowMs();
    const skewMs = this.minSkewMs + roundTripMs / 2;
    await this.#storeSkew(Math.abs(skewMs) > CLOCK_SKEW_MS_MAX);
    if (!(await this.#apply(reply, position, sentMs))) return this.#bootstrap();
    const currentMs = reply.isCurrent ? reply.nowMs : (this.contact?.currentMs ?? position.timeMs);
    this.contact = { heardMs, roundTripMs, skewMs, isCurrent: reply.isCurrent, currentMs };
    this.phase = 'streaming';
    if (reply.isCheckpoint) await this.#beginComparison(reply.wal, set);
  }

  /** A restart after the loss of the primary must not hide a wrong clock. */
  #storeSkew(isClockSkewed: boolean): Promise<void> {
    return this.#context.update((records) => {
      this.#signal.throwIfAborted();
      const site = asSecondary(records);
      return isClockSkewed === (site.isClockSkewed ?? false) ? undefined : { site: { ...site, isClockSkewed } };
    });
  }

  /** Commits the batches and the new position as one entry. @returns false if the keys do not fit this copy */
  async #apply(reply: Batches, before: Position, sentMs: number): Promise<boolean> {
    const { store, update } = this.#context;
    const { ops, wal, isFinal, isCurrent, nowMs } = reply;
    for (const { key } of ops) requireCopied(key);
    let { keyVersion } = before;
    if (reply.keyVersion !== keyVersion) {
      const keys = await this.#link.keys({ timelineId: reply.timelineId, wal }, this.#signal);
      if (!(await store.importKeys(keys))) return false;
      keyVersion = keys.version;
    }
    await update((records) => {
      this.#signal.throwIfAborted();
      const site = asSecondary(records);
      const { primary } = site;
      const hasMoved = primary !== undefined && !isSamePlace(primary, reply);
      const isSiteSame = !hasMoved && !site.formerPrimary && site.resync !== 'if-diverged';
      const isSame = wal === before.wal && isFinal === before.isFinal && keyVersion === before.keyVersion;
      if (isSiteSame && isSame && !reply.isConfirmed) return undefined;
      const freshness = reply.isConfirmed ? this.#freshSince(sentMs) : before.freshness;
      const position = { wal, isFinal, keyVersion, timeMs: isCurrent ? nowMs : before.timeMs, freshness };
      if (isSiteSame) return { ops, position };
      return { ops, position, site: { ...following(site), primary: primary && { ...primary, ...addressesOf(reply) } } };
    });
    return true;
  }

  /** The reply may have been delayed for any time, so the age counts from when the pull was sent. */
  #freshSince(sentMs: number): Freshness {
    const { clock } = this.#context;
    const storedMs = clock.nowMs();
    return { sinceMs: Math.floor(storedMs - (clock.monotonicMs() - sentMs)), storedMs };
  }

  async #bootstrap(divergedFrom?: readonly Timeline[]): Promise<void> {
    this.phase = 'snapshot';
    this.contact = undefined;
    this.minSkewMs = undefined;
    await bootstrap(this.#context, this.#link, { info: this.#info(), divergedFrom }, this.#signal);
  }

  /** Takes a snapshot at the checkpoint, and hashes it while the stream goes on. */
  async #beginComparison(wal: number, { config }: ReplicationSet): Promise<void> {
    const { store, clock, log, update } = this.#context;
    const snapshot = await store.snapshot();
    this.#isVerifying = true;
    const compare = async (): Promise<void> => {
      const hash = await checksumOf(snapshot, this.#signal);
      const isEqual = (await this.#link.checksum({ wal, hash }, this.#signal)).hash === hash;
      if (!isEqual)
        log.error('the copy differs from the DR primary: verify both sites before you replace either', { wal });
      await update((records) => {
        this.#signal.throwIfAborted();
        const site = asSecondary(records);
        return isEqual === !site.isCorrupted ? undefined : { site: { ...site, isCorrupted: !isEqual } };
      });
      this.verification = { wal, hash, isEqual };
      this.#verifyAtMs = clock.monotonicMs() + config.verifyIntervalMs;
    };
    void compare()
      .catch((error: unknown) => {
        this.#verifyAtMs = clock.monotonicMs() + VERIFY_RETRY_MS;
        if (isDamage(error)) {
          this.#damage = error;
          this.verification = undefined;
        }
        if (!this.#signal.aborted) log.warn('failed to compare the copy with the DR primary', { error });
      })
      .finally(() => {
        this.#isVerifying = false;
        this.#verified.notify();
      });
  }
}
