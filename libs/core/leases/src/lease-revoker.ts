import { isCorrupt, loopShare, trustedMs } from '@coffer/kernel';
import type { Clock, Log, MaybePromise } from '@coffer/kernel';
import { KeyedLock } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { isAway } from '@coffer/core-engine-host';
import {
  REPEAT_PLAN_END_KEY,
  awaitsTakeover,
  isRestored,
  isStaged,
  keyPages,
  leaseSubject,
  pauseOf,
} from '@coffer/core-records';
import { timed } from '@coffer/metrics';
import type { LiveMount, Meter, PauseSources, PauseSubject, Quotas } from '@coffer/core-api';
import { StorageError } from '@coffer/storage';
import type { ParsingBackend, Transactor } from '@coffer/storage';
import { AwayWatch } from './away-watch.ts';
import { Pace } from './pace.ts';
import { deleteEndedLease, indexFailure, putLease } from './lease-writer.ts';
import {
  DUE_INDEX,
  dueKey,
  folderOf,
  hasExpired,
  idKey,
  irrevocableOf,
  leaseNameOf,
  parseLease,
  roleKeyOf,
} from './records.ts';
import type { LeaseName, StoredLease } from './records.ts';
import { revokeSecret } from './secret-calls.ts';
import type { SecretCallDeps } from './secret-calls.ts';
import type { TokenLeases } from './token-leases.ts';
import { putUnconfirmed } from './unconfirmed-revocations.ts';

/** What is left to do after a lease's transaction: for the lease of a token, to end that token. */
interface Remainder {
  readonly token?: string;
  readonly hasExpired?: boolean;
}

export interface LeaseRevokerDeps extends SecretCallDeps, Pick<PauseSources, 'ownClusterId'> {
  readonly transactor: Transactor;
  readonly backend: ParsingBackend;
  readonly clock: Clock;
  readonly log: Log;
  /** Has the mounts of a namespace serve (`Mounts.awaken`). */
  readonly awaken: (namespace: Pick<NamespaceRef, 'id'>) => MaybePromise<void>;
  /** What ends with the lease of a token (`TokenStore.revokeTree`). */
  readonly endToken: (saltedTokenId: string) => Promise<void>;
  /** Whether the token exists and is valid. */
  readonly hasToken: (saltedTokenId: string) => Promise<boolean>;
  readonly quotas: () => Pick<Quotas, 'addLease' | 'removeLease' | 'isCounted'>;
  readonly meter?: Meter;
  /** See `PartSettings.irrevocableLeaseSecondsMax`. */
  readonly irrevocableSecondsMax?: number | undefined;
}

/**
 * How long a lease waits after its first failed attempt, its second and so on, in milliseconds. `AwayWatch` ends the
 * wait when a service is back. Behind the last one, after five minutes, the lease is irrevocable: operators see it
 * listed.
 */
const RETRIES_MS = [1000, 4000, 10_000, 60_000, 225_000];
/** A database that was away for a night finds its users gone in the morning, though nobody asks: milliseconds. */
const IRREVOCABLE_RETRY_MS = 60 * 60_000;
/** One that failed so lately does so for a reason of its own. In milliseconds. */
const LATELY_MS = 5 * 60_000;
/** Failed leases that one transaction makes due. */
const HURRIED_AT_ONCE = 32;
/** The time after which a node is taken for lost that was to revoke a lease at once. */
const LEFT_BEHIND_MS = 5000;
/** Later than that, a lease waits for nobody. */
const PACED_MS = 5 * 60_000;
/** Of an engine's failure, what is kept with the lease. */
const ERROR_TEXT_MAX = 512;

/** @param storedMs 0 for never */
const earlier = (storedMs: number, otherMs: number): number => (storedMs === 0 ? otherMs : Math.min(storedMs, otherMs));

/**
 * Ends leases: calls the engine or the token store, and tries again later what failed. It schedules by the trusted
 * time, so explicit revocations wait neither for a clock hold nor for a clock that was corrected.
 */
export class LeaseRevoker {
  readonly #deps: LeaseRevokerDeps;
  /** An engine is asked for one thing at a time to the same secret. */
  readonly #locks = new KeyedLock();
  /** The salted IDs of the tokens that are being ended because their TTL is over. */
  readonly #expiringTokens = new Set<string>();
  /** Roles, of whose leases the last one could not be revoked. */
  readonly #failing = new Set<string>();
  readonly #pace: Pace;
  readonly #away: AwayWatch;
  readonly #tokenLeases: TokenLeases;

  constructor(deps: LeaseRevokerDeps, tokenLeases: TokenLeases) {
    this.#deps = deps;
    this.#tokenLeases = tokenLeases;
    this.#pace = new Pace(deps.clock);
    this.#away = new AwayWatch({
      backend: deps.backend,
      transactor: deps.transactor,
      clock: deps.clock,
      log: deps.log,
      tryOut: (name) => this.#tryOut(name),
      hurry: (name) => this.#hurryAll(name),
    });
  }

  /** This node leads. */
  activate(): void {
    this.#away.start();
  }

  /** This node leads no more. */
  deactivate(): void {
    this.#away.stop();
  }

  #tryOut(name: LeaseName): Promise<void> {
    const key = idKey(name.namespaceId, name.id);
    return this.#locks.run(key, async () => {
      const lease = await this.#deps.backend.getParsed(key, parseLease);
      if (lease && this.#hasFailed(lease) && !(await this.#isPaused(lease))) await this.#end(name, lease.dueMs);
    });
  }

  /** A clock that was set back may have let it be renewed since. */
  #hasFailed({ revokeAttempts, expiresMs, dueMs }: StoredLease): boolean {
    return revokeAttempts !== undefined && dueMs !== expiresMs && expiresMs <= this.#deps.clock.nowMs();
  }

  /** Deals with one lease whose time came. */
  settle(name: LeaseName, dueMs: number): Promise<void> {
    return this.#locks.run(idKey(name.namespaceId, name.id), () => this.#settle(name, dueMs));
  }

  async #settle(name: LeaseName, dueMs: number): Promise<void> {
    const lease = await this.#deps.backend.getParsed(idKey(name.namespaceId, name.id), parseLease);
    if (!lease || lease.dueMs !== dueMs) {
      // The index is written with the lease: what names none or an earlier time is left over.
      await this.#deps.transactor.run(async (tx) => {
        const current = await tx.getParsed(idKey(name.namespaceId, name.id), parseLease);
        if (current?.dueMs !== dueMs) tx.delete(dueKey(dueMs, name.namespaceId, name.id));
      });
      return;
    }
    if (!lease.secret && (await this.#tokenLeases.reschedule(name)) !== undefined) return;
    // It stays in the index, where `resumeDue` finds it again.
    if (lease.secret && (await this.#isPaused(lease))) return;
    if (lease.tokenEnded && (await this.#deps.hasToken(lease.saltedTokenId))) return this.#reinstate(name);
    if (lease.secret && trustedMs(this.#deps.clock) - dueMs < PACED_MS) await this.#pace.next();
    try {
      await this.#end(name, dueMs);
      this.#deps.meter?.count('expire.lease_expiration');
    } catch (error) {
      if (error instanceof StorageError) throw error;
      this.#deps.meter?.count('expire.lease_expiration.error');
      if (!this.#isGivenUp(lease)) return this.#failed(name, error);
      const warning = 'an irrevocable lease was removed; its secret may still be valid';
      this.#deps.log.warn(warning, { lease: name.id, error });
      await this.#deps.transactor.run((tx) => putUnconfirmed(tx, name, warning));
      await this.#drop(idKey(name.namespaceId, name.id));
    }
  }

  /** The mount of a secret's lease. Tokens end regardless of a hold, since that has no external effect. */
  async #mountOf({ secret, namespace, mountAccessor }: StoredLease): Promise<LiveMount | undefined> {
    if (!secret) return undefined;
    await this.#deps.awaken(namespace);
    return this.#deps.router().byAccessor(mountAccessor);
  }

  /** The subject of the pause that rejects requests for a lease, if there is one. */
  async heldBy({ namespaceId, id }: LeaseName): Promise<PauseSubject | undefined> {
    const lease = await this.#deps.backend.getParsed(idKey(namespaceId, id), parseLease);
    const mount = lease && (await this.#mountOf(lease));
    const subject = mount && leaseSubject(this.#deps, lease, mount);
    return pauseOf(this.#deps, 'lease-request', subject) && subject;
  }

  async isExpiryPaused(lease: StoredLease): Promise<boolean> {
    return pauseOf(this.#deps, 'lease-expiry', await this.#subjectOf(lease)) !== undefined;
  }

  /** Leaves out the clock hold, which the queue has allowed for. */
  async #isPaused(lease: StoredLease): Promise<boolean> {
    return pauseOf({ effects: this.#deps.effects }, 'lease-expiry', await this.#subjectOf(lease)) !== undefined;
  }

  /** In any engine, the expiry of a restored lease waits for a takeover, since the original may have renewed it. */
  async #subjectOf(lease: StoredLease): Promise<PauseSubject> {
    const mount = await this.#mountOf(lease);
    if (mount && lease.wasRevoked) return leaseSubject(this.#deps, lease, mount);
    return { entry: mount?.entry, isRestored: lease.secret !== undefined && isRestored(this.#deps, lease) };
  }

  /** Removes a lease without revoking its secret. */
  discard({ namespaceId, id }: LeaseName): Promise<void> {
    return this.#drop(idKey(namespaceId, id));
  }

  #reinstate({ namespaceId, id }: LeaseName): Promise<void> {
    return this.#deps.transactor.run(async (tx) => {
      const lease = await tx.getParsed(idKey(namespaceId, id), parseLease);
      if (lease) putLease(tx, { ...lease, tokenEnded: undefined, dueMs: lease.expiresMs }, lease);
    });
  }

  /** Never the lease of a token: nothing else would revoke that token's children. */
  #isGivenUp({ irrevocable, secret, expiresMs }: StoredLease): boolean {
    const { clock, irrevocableSecondsMax = Infinity } = this.#deps;
    return Boolean(irrevocable && secret) && trustedMs(clock) - expiresMs >= irrevocableSecondsMax * 1000;
  }

  /** Revokes a lease, unless it was renewed meanwhile. @param dueMs undefined: whenever it is due */
  async #end(name: LeaseName, dueMs: number | undefined): Promise<void> {
    await timed(this.#deps, 'expire.revoke', () => this.#endUntimed(name, dueMs));
    if (this.#failing.delete(roleKeyOf(name))) await this.#hurryIrrevocable(name, IRREVOCABLE_RETRY_MS - LATELY_MS);
  }

  /** The service does again what it is asked: irrevocable leases of the same role wait no longer. */
  async #hurryIrrevocable({ namespaceId, id }: LeaseName, withinMs: number): Promise<void> {
    const naming = irrevocableOf(namespaceId);
    for await (const keys of keyPages(this.#deps.backend, naming + folderOf(id), HURRIED_AT_ONCE))
      await this.#hurry(
        keys.map((key) => ({ namespaceId, id: key.slice(naming.length) })),
        withinMs,
      );
  }

  /** The same for all that have failed. Those that are not irrevocable yet are among the next ones that are due. */
  async #hurryAll(name: LeaseName): Promise<void> {
    const { backend, clock } = this.#deps;
    const to = DUE_INDEX.key(trustedMs(clock) + Math.max(...RETRIES_MS) + 1, '');
    for (let from = DUE_INDEX.key(trustedMs(clock) + 1, ''); ; await loopShare()) {
      const keys = await backend.keys({ from, to, limit: HURRIED_AT_ONCE });
      const last = keys.at(-1);
      if (last === undefined) break;
      const names = keys.map((key) => leaseNameOf(DUE_INDEX.nameOf(key), ''));
      await this.#hurry(
        names.filter((other) => roleKeyOf(other) === roleKeyOf(name)),
        IRREVOCABLE_RETRY_MS,
      );
      from = `${last}\u0000`;
    }
    await this.#hurryIrrevocable(name, IRREVOCABLE_RETRY_MS);
  }

  /** Makes those of them due that have failed, and whose next attempt lies within that time. */
  #hurry(names: readonly LeaseName[], withinMs: number): Promise<void> {
    return this.#deps.transactor.run(async (tx) => {
      const dueMs = trustedMs(this.#deps.clock);
      for (const { namespaceId, id } of names) {
        const lease = await tx.getParsed(idKey(namespaceId, id), parseLease);
        if (lease && this.#hasFailed(lease) && lease.dueMs > dueMs && lease.dueMs <= dueMs + withinMs)
          putLease(tx, { ...lease, dueMs }, lease);
      }
    });
  }

  async #endUntimed(name: LeaseName, dueMs: number | undefined): Promise<void> {
    // Its mounts may rest: the time of a lease comes unasked.
    await this.#deps.awaken({ id: name.namespaceId });
    const key = idKey(name.namespaceId, name.id);
    const left = await this.#deps.transactor.run(async (tx): Promise<Remainder | undefined> => {
      const lease = await tx.getParsed(key, parseLease);
      if (!lease || (dueMs !== undefined && lease.dueMs !== dueMs)) return undefined;
      // A renewal may have been committed since `#settle` looked.
      if (dueMs !== undefined && (await this.#tokenLeases.rescheduleIn(tx, lease)) !== undefined) return undefined;
      if (!lease.secret) return { token: lease.saltedTokenId, hasExpired: hasExpired(lease) };
      const warnings = await revokeSecret(this.#deps, tx, lease);
      if (warnings.length > 0) putUnconfirmed(tx, name, warnings.join('; '));
      // The engine takes its time: others that change the count meanwhile would have it called again.
      if (await this.#deps.quotas().isCounted(tx, lease)) return {};
      await deleteEndedLease(tx, lease);
      return undefined;
    });
    if (!left) return;
    if (left.token !== undefined) await this.#endToken(left.token, left.hasExpired ?? false);
    // Where the token was gone already, its lease is what is left.
    await this.#drop(key);
  }

  async #endToken(saltedTokenId: string, isExpiry: boolean): Promise<void> {
    if (isExpiry) this.#expiringTokens.add(saltedTokenId);
    try {
      await this.#deps.endToken(saltedTokenId);
    } finally {
      this.#expiringTokens.delete(saltedTokenId);
    }
  }

  #drop(key: string): Promise<void> {
    return this.#deps.transactor.run(async (tx) => {
      const lease = await tx.getParsed(key, parseLease);
      if (!lease) return;
      await deleteEndedLease(tx, lease);
      await this.#deps.quotas().removeLease(tx, lease);
    });
  }

  async #failed(name: LeaseName, error: unknown): Promise<void> {
    await this.#deps.transactor.run(async (tx) => {
      const lease = await tx.getParsed(idKey(name.namespaceId, name.id), parseLease);
      if (!lease) return;
      const attempts = (lease.revokeAttempts ?? 0) + 1;
      const retryMs = RETRIES_MS[attempts - 1];
      const text = error instanceof Error ? error.message : 'unknown failure';
      putLease(
        tx,
        {
          ...lease,
          revokeAttempts: attempts,
          revokeError: text.slice(0, ERROR_TEXT_MAX),
          dueMs: trustedMs(this.#deps.clock) + (retryMs ?? IRREVOCABLE_RETRY_MS),
          ...(retryMs === undefined ? { irrevocable: true } : {}),
        },
        lease,
      );
      indexFailure(tx, lease);
      if (isAway(error)) this.#away.note(tx, name);
    });
    this.#failing.add(roleKeyOf(name));
    if (isAway(error)) this.#away.watch(name);
    this.#deps.log.warn('failed to revoke lease', { lease: name.id, error });
  }

  /**
   * Before leases are revoked at once: they are renewed no more, whatever becomes of the attempt. If this node dies
   * between an engine's work and the end of the lease, the next one goes on.
   */
  beginNow(names: readonly LeaseName[]): Promise<void> {
    return this.#expire(names, LEFT_BEHIND_MS);
  }

  /**
   * At once, after `beginNow`. `force`: it is dropped though its secret may live on.
   *
   * @throws what the engine throws: then it is tried again in the background, since the secret may be gone all the same
   */
  revokeNow(name: LeaseName, force: boolean): Promise<void> {
    const key = idKey(name.namespaceId, name.id);
    return this.#locks.run(key, async () => {
      try {
        await this.#end(name, undefined);
      } catch (error) {
        if (error instanceof StorageError) throw error;
        if (!force) {
          await this.#failed(name, error);
          throw error;
        }
        this.#deps.log.warn('force-removed a lease whose secret could not be revoked', { lease: name.id, error });
        await this.#drop(key);
      }
    });
  }

  /** They are revoked as soon as there is room. Those of a held mount keep their expiry: see `tokenEnded`. */
  makeDue(names: readonly LeaseName[]): Promise<void> {
    return this.#expire(names, 0);
  }

  /** As `makeDue`, for the leases of a token that ends. If that has merely expired, so have they. */
  makeDueWithToken(saltedTokenId: string, names: readonly LeaseName[], isExpiry = false): Promise<void> {
    return this.#expire(names, 0, isExpiry || this.#expiringTokens.has(saltedTokenId));
  }

  /** Whether a copy is repeating revocations after a restore. Nobody has asked it to end the original's credentials. */
  async isRepeatingOnCopy(): Promise<boolean> {
    return awaitsTakeover(this.#deps) && (await this.#deps.backend.get(REPEAT_PLAN_END_KEY)) !== undefined;
  }

  /** See `LeaseManager.prepareTokenEnd`. A damaged record must not keep other leases from ending. */
  async rescheduleBeforeEnd(name: LeaseName): Promise<void> {
    try {
      await this.#tokenLeases.reschedule(name);
    } catch (error) {
      if (!isCorrupt(error)) throw error;
      this.#deps.log.warn('failed to read the expiry of a lease that is being revoked', { lease: name.id, error });
    }
  }

  /** From now on they are no good, and nobody renews them. What is due earlier stays so. */
  async #expire(names: readonly LeaseName[], dueInMs: number, isExpiry = false): Promise<void> {
    await Promise.all(names.map((name) => this.rescheduleBeforeEnd(name)));
    return this.#deps.transactor.run(async (tx) => {
      const nowMs = trustedMs(this.#deps.clock);
      const cause = isExpiry || (await this.isRepeatingOnCopy()) ? {} : ({ wasRevoked: true } as const);
      for (const name of names) {
        const lease = await tx.getParsed(idKey(name.namespaceId, name.id), parseLease);
        if (!lease) continue;
        if (isStaged((await this.#mountOf(lease))?.entry)) {
          putLease(tx, { ...lease, tokenEnded: true, dueMs: earlier(lease.dueMs, nowMs) }, lease);
          continue;
        }
        // Somebody asks for it: the attempts begin anew. An irrevocable one stays listed until it is gone.
        const { revokeAttempts, ...rest } = lease;
        void revokeAttempts;
        const expiresMs = earlier(lease.expiresMs, nowMs);
        const dueMs = earlier(lease.dueMs, nowMs + dueInMs);
        putLease(tx, { ...rest, ...cause, ...(!lease.secret && { isEnding: true }), expiresMs, dueMs }, lease);
      }
    });
  }
}
