import { KeyedLock } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import { ROTATIONS_PATH } from './secret-rotations.ts';
import { CopyChecks, FORCE, incompleteSearch } from './copy-checks.ts';
import type { RotationDeps } from './deps.ts';
import { isLocked } from './pauses.ts';
import { RotatedSecret } from './rotated-secret.ts';
import type { RotationStore } from './rotation-store.ts';
import {
  changeFormer,
  digestsOf,
  failedAgain,
  holdsAny,
  isInOverlap,
  nextToCheck,
  withLooseId,
  withRevoked,
} from './rotation.ts';
import type { FormerValue, Rotation } from './rotation.ts';
import { RotatorClient, reasonOf } from './rotator-client.ts';
import { StaleReaders } from './stale-readers.ts';
import { systemMount } from './work.ts';
import type { Creation } from './work.ts';

/** How often a locked namespace is looked at. */
const LOCK_CHECK_MS = 60_000;
/**
 * An overlap that ended over a quarter of its length ago, within these bounds, ended while the cluster was down or
 * paused. Applications then get some more time.
 */
const MISSED_MS = { min: 2000, max: 10 * 60_000 };
const GRACE_MS_MAX = 3_600_000;
/** How often in a second overlap its readers are looked for again, and at most how frequently. */
const READER_CHECKS = 24;
const READER_CHECK_MS_MIN = 2000;
/** Within these bounds, the copies of a value are looked for as often as its readers. */
const COPY_CHECK_MS = { min: 60_000, max: 3_600_000 };
/** Once a rotation is gone, nobody can dismiss its IDs, so the attempts must end by themselves. */
const ORPHAN_MS_MAX = 24 * 3_600_000;
const ROLLED_BACK = 'a restore or a failover has lost the outcome of a rotation, so it is repeated';
const HELD = 'the secret holds a former value, which is therefore not revoked: first replace it';
const COPIED = `Coffer still serves a copy of a former value, so nothing was revoked: first replace the copy. ${FORCE}`;

/** Revokes former values at their endpoints, on the active node. */
export class Revoker {
  readonly #deps: RotationDeps;
  readonly #store: RotationStore;
  readonly #staleReaders: StaleReaders;
  readonly #copyChecks: CopyChecks;
  /** By ID: a provider may fail the second of two simultaneous deletions. */
  readonly #lock = new KeyedLock();

  constructor(deps: RotationDeps, store: RotationStore) {
    this.#deps = deps;
    this.#store = store;
    this.#staleReaders = new StaleReaders(deps, store);
    this.#copyChecks = new CopyChecks(deps, store);
  }

  /** Takes the next step for the former value that is due. Storing the outcome schedules the step after it. */
  async checkNext(rotationId: string, signal: AbortSignal): Promise<void> {
    const rotation = await this.#store.byId(rotationId);
    const former = rotation && nextToCheck(rotation);
    if (!rotation || !former) return;
    try {
      const waiting = (await this.#waiting(rotation, former)) ?? (await this.#waitingForCopies(rotation, former));
      const isStored = await this.#replace(rotation, former, waiting ?? this.#ended(former));
      if (isStored && !waiting && former.hasId) await this.#revoke(rotation, former, signal);
    } catch (error) {
      await this.#recordFailure(rotation, former, error, signal);
    }
  }

  /** Returns its next state, or undefined if its overlap is over. */
  async #waiting(rotation: Rotation, former: FormerValue): Promise<FormerValue | undefined> {
    const nowMs = this.#deps.clock.nowMs();
    const overlapMs = rotation.overlapSeconds * 1000;
    if (former.checkMs > nowMs) {
      // The scheduler brings forward what a clock that was ahead has planned.
      const latestMs = nowMs + Math.max(overlapMs, LOCK_CHECK_MS);
      return { ...former, revokeMs: Math.min(former.revokeMs, latestMs), checkMs: Math.min(former.checkMs, latestMs) };
    }

    if (former.status === 'revoking') return undefined;

    const secret = await RotatedSecret.of(this.#deps, rotation);
    const current = await secret.current();
    const state = { ...former, users: undefined, copies: undefined, failure: undefined };
    if (current && holdsAny(digestsOf(rotation, current.data), former)) return { ...state, status: 'in-secret' };

    // Applications cannot read the replacement, so the overlap starts again.
    if (await isLocked(this.#deps, rotation))
      return { ...state, status: 'overlap', revokeMs: nowMs + overlapMs, checkMs: nowMs + LOCK_CHECK_MS };
    if (former.copies) return undefined;
    const missedMs = Math.min(Math.max(overlapMs / 4, MISSED_MS.min), MISSED_MS.max);
    const wasMissed = nowMs - former.checkMs > missedMs && overlapMs > 0;
    const endMs = wasMissed ? Math.max(former.revokeMs, nowMs + Math.min(overlapMs, GRACE_MS_MAX)) : former.revokeMs;
    if (wasMissed || (former.status === 'overlap' && endMs > nowMs))
      return { ...former, revokeMs: endMs, checkMs: endMs };
    return this.#afterOverlap(rotation, secret, former, nowMs);
  }

  /** As `#waiting`, at the end of the first overlap or during the second. */
  async #afterOverlap(
    rotation: Rotation,
    secret: RotatedSecret,
    former: FormerValue,
    nowMs: number,
  ): Promise<FormerValue | undefined> {
    const overlapMs = rotation.overlapSeconds * 1000;
    const state = { ...former, users: undefined, failure: undefined };
    const isFirstEnd = former.status === 'overlap';
    const revokeMs = isFirstEnd ? nowMs + overlapMs : former.revokeMs;
    if (revokeMs > nowMs) {
      const { names: users, isIncomplete } = await this.#staleReaders.of(secret, former);
      const intervalMs = Math.max(overlapMs / READER_CHECKS, READER_CHECK_MS_MIN);
      const checkMs = users.length > 0 ? Math.min(revokeMs, nowMs + intervalMs) : revokeMs;
      // A second overlap is never cut short, since a search may miss the log of a node.
      if (users.length > 0 || isIncomplete || !isFirstEnd)
        return { ...state, status: 'extended', users, revokeMs, checkMs };
    }
    return undefined;
  }

  /** Returns its next state, or undefined if it has no copy. @throws RequestError if that is unknown */
  async #waitingForCopies(rotation: Rotation, former: FormerValue): Promise<FormerValue | undefined> {
    if (former.status === 'revoking') return undefined;
    const found = await this.#copyChecks.ofDue(rotation, former);
    const nowMs = this.#deps.clock.nowMs();
    if ('retryInMs' in found) return { ...former, checkMs: nowMs + found.retryInMs };

    const overlapMs = rotation.overlapSeconds * 1000;
    const state = { ...former, users: undefined, copies: undefined, failure: undefined };
    if (found.copies.length > 0) {
      const intervalMs = Math.min(Math.max(overlapMs / READER_CHECKS, COPY_CHECK_MS.min), COPY_CHECK_MS.max);
      // Checks at the same time share one search.
      const checkMs = Math.ceil((Math.floor(nowMs / intervalMs) + 1) * intervalMs);
      return { ...state, status: 'extended', copies: found.copies, checkMs };
    }
    if (found.gap !== undefined) throw incompleteSearch(found.gap);
    if (!former.copies) return undefined;
    // The readers of the copy need time for its replacement.
    return { ...state, status: 'overlap', revokeMs: nowMs + overlapMs, checkMs: nowMs + overlapMs };
  }

  /** For a request that ends overlaps. @throws RequestError `bad-request` unless it is certain that there is no copy */
  async requireNoCopies(rotation: Rotation, formerValues: readonly FormerValue[], request: Request): Promise<void> {
    const results = await this.#copyChecks.ofRequested(rotation, formerValues.filter(isInOverlap), request);
    if (results.some(({ copies }) => copies.length > 0)) throw badRequest(COPIED);
    for (const { gap } of results) if (gap !== undefined) throw incompleteSearch(gap);
  }

  /** @returns false, and does nothing, if a rotation or a request has changed the entry meanwhile */
  async #replace(rotation: Rotation, before: FormerValue, after: FormerValue): Promise<boolean> {
    let isStored = false;
    await this.#store.change(rotation.id, (newest) => {
      const stored = newest.formerValues.find(({ id }) => id === before.id);
      isStored = stored?.checkMs === before.checkMs && stored.status === before.status;
      return isStored ? changeFormer(newest, before.id, () => after) : newest;
    });
    return isStored;
  }

  /**
   * Revokes former values now, whatever is left of their overlap. Those that fail are retried.
   *
   * @throws RequestError if one stays valid
   */
  async revokeNow(rotation: Rotation, formerValues: readonly FormerValue[], signal: AbortSignal): Promise<void> {
    const secret = await RotatedSecret.of(this.#deps, rotation);
    const held = digestsOf(rotation, (await secret.current())?.data ?? {});
    if (formerValues.some((former) => former.status !== 'revoking' && holdsAny(held, former))) throw badRequest(HELD);
    const revocable = formerValues.filter(({ hasId }) => hasId);
    await this.#store.change(rotation.id, (newest) => this.#endOverlaps(newest, formerValues));
    for (const former of revocable)
      try {
        await this.#revoke(rotation, former, signal);
      } catch (error) {
        await this.#recordFailure(rotation, former, error, signal);
        throw error;
      }
  }

  #endOverlaps(rotation: Rotation, formerValues: readonly FormerValue[]): Rotation {
    const ids = new Set(formerValues.map(({ id }) => id));
    return {
      ...rotation,
      formerValues: rotation.formerValues.map((each) =>
        ids.has(each.id) && each.status !== 'in-secret' ? this.#ended(each) : each,
      ),
    };
  }

  /**
   * The state that is stored before a revocation, from which on no write brings the value back. The task takes it over
   * if the revocation does not finish. It waits a little, so that it repeats no work.
   */
  #ended(former: FormerValue): FormerValue {
    const nowMs = this.#deps.clock.nowMs();
    return {
      ...former,
      status: former.hasId ? 'revoking' : 'manual',
      revokeMs: Math.min(former.revokeMs, nowMs),
      checkMs: failedAgain(undefined, '', nowMs).retryMs,
      users: undefined,
      copies: undefined,
      failure: former.status === 'revoking' ? former.failure : undefined,
    };
  }

  /** Does nothing for an ID that is gone from the record. @throws RequestError */
  #revoke({ id: rotationId }: Rotation, { id }: FormerValue, signal: AbortSignal): Promise<void> {
    return this.#lock.run(id, async () => {
      const rotation = await this.#store.byId(rotationId);
      const former = rotation?.formerValues.find((each) => each.id === id);
      if (!rotation || !former) return;
      if (former.status !== 'revoking') throw badRequest(HELD);
      const { path } = await RotatedSecret.of(this.#deps, rotation);
      // A site that takes over must have the replacement.
      await systemMount(this.#deps).context.system.replicated?.();
      const endpoint = former.endpoint ?? rotation.endpoint;
      using client = await RotatorClient.open(this.#deps, { ...rotation, endpoint, path }, signal);
      await client.revoke(id);
      await this.#store.change(rotationId, (newest) => withRevoked(newest, (each) => each.id === id));
    });
  }

  /** @throws the signal's reason, since the next active node repeats what was interrupted */
  async #recordFailure(rotation: Rotation, former: FormerValue, error: unknown, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const { clock, log } = this.#deps;
    log.warn('failed to revoke a former value; retrying', { namespace: rotation.namespace.path, id: former.id, error });
    await this.#store.change(rotation.id, (newest) =>
      changeFormer(newest, former.id, (stored) => {
        if (stored.status === 'in-secret') return stored;
        const failure = failedAgain(stored.failure, reasonOf(error), clock.nowMs());
        return { ...stored, failure, checkMs: failure.retryMs };
      }),
    );
  }

  /**
   * Has an ID revoked that did not reach the secret. The rotation's own task does that, where its status shows it, and
   * where an endpoint that hangs delays no other.
   */
  async undoCreation(creation: Creation, signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#deps;
    const { rotationId, id, namespace, endpoint, path, startMs } = creation;
    const mayBeInUse = await this.#store.wasRolledBackSince(startMs);
    const isListed = await this.#store.change(rotationId, (rotation) => {
      const listed = withLooseId(rotation, { id, endpoint, mayBeInUse }, clock.nowMs());
      if (!mayBeInUse || listed === rotation || rotation.isUnset) return listed;
      // The lost history may also have revoked the values that the secret has here.
      return {
        ...listed,
        failure: { ...failedAgain(rotation.failure, ROLLED_BACK, clock.nowMs()), retryMs: clock.nowMs() },
      };
    });
    if (isListed) return;
    try {
      using client = await RotatorClient.open(this.#deps, creation, signal);
      await client.revoke(id);
    } catch (error) {
      const fields = { path: namespace.path + ROTATIONS_PATH + path, id, error };
      if (clock.nowMs() < startMs + ORPHAN_MS_MAX) throw new Error(`failed to revoke the ID ${id}`, { cause: error });
      log.error('gave up revoking an unused ID of a rotation that was unset; revoke it at its provider', fields);
    }
  }
}
