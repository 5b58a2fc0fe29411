import { backoffMs, trustedMs } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';
import type { ErrorCode, SyncedValue } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { forget, readAssociation, readConfig, schedule } from './association-store.ts';
import { auditPush } from './audit-push.ts';
import type { Connections } from './connections.ts';
import type { SyncDeps } from './deps.ts';
import { awaitsReplacement, isBeingRemoved, itemsOf, refuseTaken, stepOf } from './plan.ts';
import type { Item, PlanInput, Step } from './plan.ts';
import { associationId, associations, destinations, names, readerIn, sourceId, viewIn } from './records.ts';
import type { Association, Copy, Failure, SubKey, SyncStatus } from './records.ts';
import { MOUNT_GONE, mountOf, readSource, refuseHeld } from './source.ts';

const MINUTE_MS = 60_000;
const CHECK_MS = 60 * MINUTE_MS;
const RETRY_MS_MAX = 5 * MINUTE_MS;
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

const hasCode = (error: unknown, ...codes: readonly ErrorCode[]): boolean =>
  error instanceof RequestError && codes.includes(error.code);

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
  /** Keys whose copies are ours for certain, which uses up their `adopt`. */
  readonly #confirmed = new Set<SubKey>();
  readonly #isRemoving: boolean;
  readonly #checksAll: boolean;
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
  async run(connections: Connections): Promise<void> {
    let isSuperseded = false;
    try {
      const isDone = this.#isRemoving && (this.#copies.size === 0 || this.#start.destination.purge === 'keep');
      if (!isDone) await this.#converge(await this.#prepare(connections));
    } catch (error) {
      this.#signal.throwIfAborted();
      if (error instanceof Superseded) isSuperseded = true;
      else this.#fail(error);
    }
    await this.#deps.transactor.run((tx) => this.#finish(tx, isSuperseded));
  }

  async #prepare(connections: Connections): Promise<PlanInput> {
    const { namespace, target, destination, association } = this.#start;
    const { namespaces, mounts, barrier, transactor } = this.#deps;
    await namespaces.refuseClosed({ namespace, path: '' });
    await mounts.awaken(namespace);
    const mount = mountOf(this.#deps, target, association);
    refuseHeld(mount);
    let value: SyncedValue | undefined;
    if (!this.#isRemoving) {
      if (!mount) throw badRequest(MOUNT_GONE);
      value = await transactor.run((tx) => readSource(this.#deps, tx, mount, target.secretName));
    }
    this.#expiresMs = value?.expiresMs ?? Infinity;
    const { rolledBackMs, overwritesNewer } = await readConfig(barrier);
    const mayBeStale = !overwritesNewer && Math.max(association.verifiedMs, value?.changedMs ?? 0) < rolledBackMs;
    const connection = await connections.get(namespace, destination);
    return { ...this.#start, value, mayBeStale, connection, nowMs: this.#deps.clock.nowMs() };
  }

  async #converge(input: PlanInput): Promise<void> {
    const view = readerIn(this.#deps.barrier, input.namespace.id);
    const failed: Item[] = [];
    for (const item of await itemsOf(input)) {
      const isUnchanged = item.write !== undefined && item.write.digest === item.copy?.digest;
      if ((isUnchanged && !this.#checksAll) || awaitsReplacement(item, failed)) continue;
      try {
        const step = await stepOf(input, item, view, this.#signal);
        if (step.action === 'none') this.#confirmed.add(item.key);
        else await (item.write ? this.#write(input, item, item.write, step) : this.#delete(input, item, step));
      } catch (error) {
        // Anything else, such as a timeout, would repeat for each key.
        if (!hasCode(error, 'bad-request')) throw error;
        failed.push(item);
        this.#fail(error, item);
      }
    }
    for (const copy of this.#copies.values())
      if (copy.incomplete) this.#fail(badRequest(`${copy.incomplete}; then set the association again`), copy);
  }

  async #write(input: PlanInput, item: Item, write: NonNullable<Item['write']>, step: Step): Promise<void> {
    const [{ key, name, copy }, { action, remote }] = [item, step];
    const nowMs = this.#deps.clock.nowMs();
    if (action === 'overwrite') {
      this.#deps.meter.count('secrets_sync.drift', { type: input.destination.type });
      this.#deps.log.warn('a synced secret was changed at the destination; overwriting it', this.#logged({ name }));
    }
    const identity = { key, name, driftMs: action === 'overwrite' ? nowMs : copy?.driftMs };
    const recovers = remote && (remote.isDeleted || remote.version === copy?.recoveredVersion);
    const unwritten: Copy = {
      ...identity,
      version: copy?.version,
      inFlight: copy?.inFlight,
      createdMs: remote?.createdMs,
      foreignVersion: action === 'adopt' ? (copy?.foreignVersion ?? remote?.version) : undefined,
      recoveredVersion: recovers ? remote.version : copy?.recoveredVersion,
    };
    const inDoubt: Copy = { ...unwritten, inFlight: 'write', creatingMs: remote ? undefined : nowMs };
    await auditPush(this.#deps, input, { operation: 'update', name }, async () => {
      await this.#begin({ ...inDoubt, sentMs: nowMs });
      try {
        const { version, createdMs, incomplete } = await input.connection.call(this.#signal, (store, signal) =>
          store.put(name, write, remote, signal),
        );
        this.#copies.set(name, { ...identity, version, createdMs, incomplete, digest: write.digest });
        this.#confirmed.add(key);
      } catch (error) {
        this.#copies.set(name, hasCode(error, 'bad-request', 'quota-exceeded') ? unwritten : inDoubt);
        // Otherwise the value that was deleted would be readable again.
        if (recovers && hasCode(error, 'bad-request')) await this.#remove(input, unwritten);
        throw error;
      }
    });
  }

  async #delete(input: PlanInput, { key, name }: Item, { action, remote }: Step): Promise<void> {
    if (action === 'delete')
      await this.#remove(input, {
        key,
        name,
        version: remote?.version,
        createdMs: remote?.createdMs,
        inFlight: 'delete',
      });
    else if (remote && !remote.isDeleted)
      this.#deps.log.warn("a synced name holds someone else's secret; leaving it", this.#logged({ name }));
    this.#copies.delete(name);
  }

  #remove(input: PlanInput, copy: Copy): Promise<void> {
    return auditPush(this.#deps, input, { operation: 'delete', name: copy.name }, async () => {
      await this.#begin(copy);
      await input.connection.call(this.#signal, (store, signal) => store.remove(copy.name, signal));
    });
  }

  /** Records the request that is about to be sent, and the results of those before it. */
  async #begin(copy: Copy): Promise<void> {
    const { target, association, destination } = this.#start;
    await this.#deps.transactor.run(async (tx) => {
      this.#signal.throwIfAborted();
      const view = viewIn(tx, target.namespaceId);
      const current = await readAssociation(tx, target);
      if (current?.id !== association.id || current.isRemoving !== association.isRemoving) throw new Superseded();
      if ((await destinations.get(view, target.destination))?.revision !== destination.revision) throw new Superseded();
      if ((await readConfig(tx)).disabled) throw new Superseded();
      await refuseTaken(view, target, copy.name);
      if (!this.#copies.has(copy.name)) names.put(view, `${target.destination}/${copy.name}`, sourceId(target));
      const copies = new Map(this.#copies).set(copy.name, copy);
      associations.put(view, associationId(target), this.#withCopies(tx, current, copies));
    });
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

  async #finish(tx: Transaction, isSuperseded: boolean): Promise<void> {
    this.#signal.throwIfAborted();
    const { target, association, destination } = this.#start;
    const current = await readAssociation(tx, target);
    if (current?.id !== association.id) return;
    const [failures, nowMs] = [this.#failures, trustedMs(this.#deps.clock)];
    const stored = this.#withCopies(tx, current, this.#copies);
    if (isSuperseded) return schedule(tx, target, { ...stored, isPending: true }, nowMs);
    const failedAttempts = failures.length > 0 ? current.failedAttempts + 1 : 0;
    const result = { ...stored, failures, failedAttempts, updatedMs: this.#deps.clock.nowMs() };
    if (current.revision !== association.revision) return schedule(tx, target, result, nowMs);
    if (this.#isRemoving && (failures.length === 0 || destination.purge === 'force')) return forget(tx, target, stored);
    const settled = this.#settled(result, nowMs);
    const retryMs = nowMs + Math.max(backoffMs(current.failedAttempts, 1000, RETRY_MS_MAX), this.#retryAfterMs);
    schedule(tx, target, settled, Math.min(failures.length > 0 ? retryMs : settled.checkMs, this.#expiresMs));
  }

  /** The association after an attempt during which it did not change. */
  #settled(result: Association, nowMs: number): Association {
    const { association } = this.#start;
    const { failures, copies, updatedMs } = result;
    const isVerified = this.#checksAll && failures.length === 0;
    // With jitter, so that associations that were set together are not checked together.
    const checkMs = isVerified ? nowMs + backoffMs(0, CHECK_MS, CHECK_MS) : result.checkMs;
    const isSame = JSON.stringify([copies, failures]) === JSON.stringify([association.copies, association.failures]);
    return {
      ...result,
      isPending: false,
      adopt: result.adopt.filter((key) => failures.some((failure) => failure.key === undefined || failure.key === key)),
      // An earlier request with an unknown outcome may still arrive, and undo this attempt.
      checkMs: association.copies.some(({ inFlight }) => inFlight) ? Math.min(checkMs, nowMs + MINUTE_MS) : checkMs,
      // Without a name to look at, nothing was learned about the destination.
      verifiedMs: isVerified && copies.length + association.copies.length > 0 ? updatedMs : result.verifiedMs,
      updatedMs: isSame ? association.updatedMs : updatedMs,
    };
  }

  #fail(error: unknown, item?: Pick<Item, 'key'>): void {
    const known = error instanceof RequestError ? error : undefined;
    const message = known?.message.slice(0, MESSAGE_LENGTH_MAX) ?? 'internal error: see the log of the active node';
    this.#failures.push({ key: item?.key, status: (known && STATUSES[known.code]) ?? 'INTERNAL_VAULT_ERROR', message });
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
