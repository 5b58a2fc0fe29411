import { backoffMs, trustedMs } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';
import type { ErrorCode, SyncedValue } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { forget, readConfig, schedule } from './association-store.ts';
import type { Connections } from './connections.ts';
import { CopyUpdater, isKeyFailure } from './copy-updater.ts';
import type { Progress } from './copy-updater.ts';
import type { SyncDeps } from './deps.ts';
import { locateAssociation } from './follow-move.ts';
import type { Removals } from './left-copies.ts';
import { DestinationPaused } from './pause.ts';
import { awaitsReplacement, isBeingRemoved, itemsOf, refuseTaken } from './plan.ts';
import type { Item, PlanInput } from './plan.ts';
import { pollMsOf } from './read-lag.ts';
import { associationId, associations, destinations, leftCopies, names, sourceId, viewIn } from './records.ts';
import type { Association, Copy, Failure, SubKey, SyncStatus, Target } from './records.ts';
import { MOUNT_GONE, mountOf, readSource, refuseHeld } from './source.ts';

const MINUTE_MS = 60_000;
const CHECK_MS = 60 * MINUTE_MS;
const RETRY_MS_MAX = 5 * MINUTE_MS;
/** During a pause, which has a backoff of its own. */
const PAUSED_RETRY_MS_MAX = 30_000;
/** A forced purge outlasts a short rate limit, which it may have caused itself. */
const FORCED_RETRIES_MAX = 4;
const MESSAGE_LENGTH_MAX = 800;

const STATUSES: Partial<Record<ErrorCode, SyncStatus>> = {
  'bad-request': 'CLIENT_SIDE_ERROR',
  'quota-exceeded': 'EXTERNAL_SERVICE_ERROR',
  'outside-failed': 'EXTERNAL_SERVICE_ERROR',
  locked: 'PENDING',
  unavailable: 'PENDING',
};

/** The association, its destination or the configuration has changed, so the attempt must start again. */
class Superseded extends Error {}

type Start = Pick<PlanInput, 'namespace' | 'target' | 'destination' | 'association'>;

/**
 * Makes the copies of one association current. Each request that changes the destination follows a commit that records
 * it: so the next leader knows every name that may have been written, and a deposed one begins nothing.
 */
export class Attempt {
  readonly #deps: SyncDeps;
  readonly #start: Start;
  readonly #signal: AbortSignal;
  readonly #copies: Map<string, Copy>;
  readonly #failures: Failure[] = [];
  readonly #confirmed = new Set<SubKey>();
  readonly #isRemoving: boolean;
  #checksAll: boolean;
  /** When this attempt marked all copies for a check. */
  #checkedMs: number | undefined;
  /** The delay until a copy that waits for the store is read again. */
  #pollMs = Infinity;
  #expiresMs = Infinity;
  #retryAfterMs = 0;

  constructor(deps: SyncDeps, start: Start, signal: AbortSignal) {
    const { association } = start;
    this.#deps = deps;
    this.#start = start;
    this.#signal = signal;
    this.#copies = new Map(association.copies.map((copy) => [copy.name, copy]));
    this.#isRemoving = isBeingRemoved(start);
    this.#checksAll = association.checkMs <= trustedMs(deps.clock);
  }

  /** @throws StorageError if the result cannot be stored; the signal's reason */
  async run(connections: Connections, removals: Removals): Promise<void> {
    let isSuperseded = false;
    try {
      const isDone = this.#isRemoving && (this.#copies.size === 0 || this.#start.destination.purge === 'keep');
      if (!isDone) await this.#converge(await this.#prepare(connections));
    } catch (error) {
      this.#signal.throwIfAborted();
      if (error instanceof Superseded) isSuperseded = true;
      else this.#fail(error);
    }
    if (this.#isRemoving) removals.report(this.#start.association.id, [...this.#copies.values()]);
    await this.#change((tx, target, current) => this.#finish(tx, target, current, isSuperseded));
  }

  /** All reads and writes of the association go through here. @returns false if it is gone */
  #change(change: (tx: Transaction, target: Target, current: Association) => Promise<void>): Promise<boolean> {
    return this.#deps.transactor.run(async (tx) => {
      this.#signal.throwIfAborted();
      const { target, association } = this.#start;
      const found = await locateAssociation(tx, target, association.id, [
        ...association.copies,
        ...this.#copies.values(),
      ]);
      if (found) await change(tx, ...found);
      return found !== undefined;
    });
  }

  #hasMoved(current: Target): boolean {
    return sourceId(current) !== sourceId(this.#start.target);
  }

  async #prepare(connections: Connections): Promise<PlanInput> {
    const { namespace, target, destination, association } = this.#start;
    const { namespaces, mounts, barrier } = this.#deps;
    await namespaces.refuseClosed({ namespace, path: '' });
    await mounts.awaken(namespace);
    const mount = mountOf(this.#deps, target, association);
    refuseHeld(mount);
    let value: SyncedValue | undefined;
    if (!this.#isRemoving) {
      if (!mount) throw badRequest(MOUNT_GONE);
      // In one transaction: a secret that has just moved must not count as deleted.
      const exists = await this.#change(async (tx, current) => {
        if (this.#hasMoved(current)) throw new Superseded();
        value = await readSource(this.#deps, tx, mount, target.secretName);
      });
      if (!exists) throw new Superseded();
    }
    this.#expiresMs = value?.expiresMs ?? Infinity;
    const { rolledBackMs, overwritesNewer } = await readConfig(barrier);
    const mayBeStale = !overwritesNewer && Math.max(association.verifiedMs, value?.changedMs ?? 0) < rolledBackMs;
    this.#checksAll ||= Math.max(association.verifiedMs, association.checkedMs ?? 0) < rolledBackMs;
    const connection = await connections.get(namespace, destination);
    return { ...this.#start, value, mayBeStale, connection, clock: this.#deps.clock };
  }

  async #converge(input: PlanInput): Promise<void> {
    const progress: Progress = {
      copies: this.#copies,
      confirmed: this.#confirmed,
      begin: (copy) => this.#begin(copy),
      warn: (message, name) => this.#deps.log.warn(message, this.#logged({ name })),
    };
    const updater = new CopyUpdater(this.#deps, input, progress, this.#signal);
    const [items, unwritten]: [readonly Item[], Item[]] = [await itemsOf(input), []];
    if (this.#checksAll) this.#checkedMs = this.#deps.clock.nowMs();
    for (const { name, needsCheck } of input.association.copies)
      this.#mark(name, { needsCheck: this.#checksAll || needsCheck, isWaiting: undefined });
    for (const item of items) {
      if (!this.#isDue(item) || awaitsReplacement(item, unwritten)) continue;
      try {
        if (await updater.update(item)) this.#mark(item.name, { needsCheck: undefined });
        else if (this.#wait(item)) unwritten.push(item);
      } catch (error) {
        this.#mark(item.name, { needsCheck: true });
        if (!isKeyFailure(error)) throw error;
        unwritten.push(item);
        this.#fail(error, item);
      }
    }
    for (const copy of this.#copies.values())
      if (copy.incomplete && !this.#failures.some(({ key }) => key === copy.key))
        this.#fail(badRequest(copy.incomplete), copy);
  }

  #isDue({ name, write, error }: Item): boolean {
    const copy = this.#copies.get(name);
    if (error || !copy || copy.needsCheck || copy.isUnconfirmed || copy.isUnfinished || copy.incomplete) return true;
    return write ? write.digest !== copy.digest : !copy.left || this.#isRemoving;
  }

  /** Schedules another read. @returns whether more than the confirmation of a write depends on it */
  #wait({ key, name, write }: Item): boolean {
    const copy = this.#copies.get(name) ?? { key, name };
    const isCurrent = write && write.digest === copy.digest && !copy.isUnfinished && copy.revertedMs === undefined;
    this.#mark(name, { needsCheck: true, isWaiting: !isCurrent || undefined });
    this.#pollMs = Math.min(this.#pollMs, pollMsOf(copy, this.#deps.clock.nowMs()));
    return !isCurrent;
  }

  #mark(name: string, marks: Pick<Copy, 'needsCheck' | 'isWaiting'>): void {
    const copy = this.#copies.get(name);
    if (copy) this.#copies.set(name, { ...copy, ...marks });
  }

  /** Records the request that is about to be sent, and the results of those before it. */
  async #begin(copy: Copy): Promise<void> {
    const { association, destination } = this.#start;
    const exists = await this.#change(async (tx, target, current) => {
      const view = viewIn(tx, target.namespaceId);
      if (this.#hasMoved(target) || current.isRemoving !== association.isRemoving) throw new Superseded();
      if ((await destinations.get(view, target.destination))?.revision !== destination.revision) throw new Superseded();
      if ((await readConfig(tx)).disabled) throw new Superseded();
      await refuseTaken(view, target, copy.name);
      if (!this.#copies.has(copy.name)) {
        names.put(view, `${target.destination}/${copy.name}`, sourceId(target));
        leftCopies.delete(view, `${target.destination}/${copy.name}`);
      }
      const copies = new Map(this.#copies).set(copy.name, copy);
      associations.put(view, associationId(target), this.#withCopies(tx, current, copies));
    });
    if (!exists) throw new Superseded();
    this.#copies.set(copy.name, copy);
  }

  /** Also frees the names of the copies that are gone. */
  #withCopies(tx: Transaction, current: Association, copies: ReadonlyMap<string, Copy>): Association {
    const { namespaceId, destination } = this.#start.target;
    for (const { name } of current.copies)
      if (!copies.has(name)) names.delete(viewIn(tx, namespaceId), `${destination}/${name}`);
    const adopt = current.adopt.filter((key) => !this.#confirmed.has(key));
    return { ...current, adopt, copies: [...copies.values()] };
  }

  async #finish(tx: Transaction, target: Target, current: Association, isSuperseded: boolean): Promise<void> {
    const { association } = this.#start;
    const [failures, nowMs] = [this.#failures, trustedMs(this.#deps.clock)];
    const stored = this.#withCopies(tx, current, this.#copies);
    if (isSuperseded || this.#hasMoved(target)) return schedule(tx, target, { ...stored, isPending: true }, nowMs);
    const failedAttempts = failures.length > 0 ? current.failedAttempts + 1 : 0;
    const result = { ...stored, failures, failedAttempts, updatedMs: this.#deps.clock.nowMs() };
    if (current.revision !== association.revision) return schedule(tx, target, result, nowMs);
    if (this.#isRemoved()) {
      for (const copy of stored.copies)
        if (copy.left)
          leftCopies.put(viewIn(tx, target.namespaceId), `${target.destination}/${copy.name}`, {
            source: sourceId(target),
            copy,
          });
      return forget(tx, target, stored);
    }
    const settled = this.#settled(result, nowMs);
    const isPaused = failures.some(({ isPause }) => isPause);
    const backoff = backoffMs(current.failedAttempts, 1000, isPaused ? PAUSED_RETRY_MS_MAX : RETRY_MS_MAX);
    const delayMs = Math.min(failures.length > 0 ? backoff : settled.checkMs - nowMs, this.#pollMs);
    schedule(tx, target, settled, Math.min(nowMs + Math.max(delayMs, this.#retryAfterMs), this.#expiresMs));
  }

  #isRemoved(): boolean {
    const { association, destination } = this.#start;
    if (!this.#isRemoving || this.#pollMs !== Infinity) return false;
    if (destination.purge !== 'force') return this.#failures.length === 0;
    const isLimited = this.#failures.some(({ isPause, status }) => isPause && status === STATUSES['quota-exceeded']);
    return !isLimited || association.failedAttempts >= FORCED_RETRIES_MAX;
  }

  /** The association after an attempt during which it did not change. */
  #settled(result: Association, nowMs: number): Association {
    const { association } = this.#start;
    const { failures, copies, updatedMs } = result;
    // Without a name to look at, nothing was learned about the destination.
    const checkedMs = (copies.length + association.copies.length > 0 ? this.#checkedMs : undefined) ?? result.checkedMs;
    const isVerified = failures.length === 0 && this.#pollMs === Infinity;
    const unfinished = [...failures, ...copies.filter(({ isWaiting }) => isWaiting)];
    // With jitter, so that associations that were set together are not checked together.
    const checkMs = this.#checkedMs !== undefined ? nowMs + backoffMs(0, CHECK_MS, CHECK_MS) : result.checkMs;
    const isSame = JSON.stringify([copies, failures]) === JSON.stringify([association.copies, association.failures]);
    return {
      ...result,
      isPending: false,
      adopt: result.adopt.filter((key) => unfinished.some((each) => each.key === undefined || each.key === key)),
      // An earlier request with an unknown outcome may still arrive, and undo this attempt.
      checkMs: association.copies.some(({ inFlight }) => inFlight) ? Math.min(checkMs, nowMs + MINUTE_MS) : checkMs,
      checkedMs,
      verifiedMs: isVerified ? Math.max(checkedMs ?? 0, result.verifiedMs) : result.verifiedMs,
      updatedMs: isSame ? association.updatedMs : updatedMs,
    };
  }

  #fail(error: unknown, item?: Pick<Item, 'key'>): void {
    const known = error instanceof RequestError ? error : undefined;
    const message = known?.message.slice(0, MESSAGE_LENGTH_MAX) ?? 'internal error: see the log of the active node';
    const status = (known && STATUSES[known.code]) ?? 'INTERNAL_VAULT_ERROR';
    this.#failures.push({ key: item?.key, status, message, isPause: error instanceof DestinationPaused || undefined });
    this.#retryAfterMs = Math.min((known?.retryAfterSeconds ?? 0) * 1000, CHECK_MS);
    if (!known) this.#deps.log.error('failed to sync a secret', this.#logged({ error }));
    else if (this.#start.association.failedAttempts === 0)
      this.#deps.log.warn('failed to sync a secret', this.#logged({ reason: message }));
  }

  #logged<T extends object>(more: T): T & Record<'namespace' | 'destination' | 'secret', string> {
    const { namespace, target } = this.#start;
    return { namespace: namespace.path, destination: target.destination, secret: sourceId(target), ...more };
  }
}
