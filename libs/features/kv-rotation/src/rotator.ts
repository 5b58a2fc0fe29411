import { MountView } from '@coffer/core-records';
import { KeyedLock, assert } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';
import type { CurrentVersion, RecordedIntent, StorageView } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { RotationDeps } from './deps.ts';
import { isLocked, ownerPauseOf } from './pauses.ts';
import type { Revoker } from './revoker.ts';
import { RotatedSecret } from './rotated-secret.ts';
import type { RotationStore } from './rotation-store.ts';
import { digestsOf, failedAgain, isUnused, withCurrent, withHeld, withValues } from './rotation.ts';
import type { Rotation } from './rotation.ts';
import { RotatorClient, reasonOf } from './rotator-client.ts';
import type { Values } from './rotator-client.ts';
import { creationIntent, rotationTask, systemMount, taskNameOf } from './work.ts';

/** How often a paused rotation checks whether it may go on. */
const PAUSE_CHECK_MS = 5 * 60_000;
const UNSET = 'the rotation is unset';

export interface Rotated {
  readonly id: string;
  readonly version: number;
}

/** The values of one `create`, once they have passed their test. */
interface Tested {
  readonly id: string;
  readonly values: Values;
  readonly intent: RecordedIntent;
  readonly signal: AbortSignal;
}

/** @throws RequestError `bad-request`: a rotation must not bring a deleted secret back */
async function requireCurrent(secret: RotatedSecret, view?: StorageView): Promise<CurrentVersion> {
  const current = await secret.current(view);
  if (!current) throw badRequest('the secret is deleted: undelete or write it, or unset its rotation');
  return current;
}

/** Replaces the values of secrets, on the active node. */
export class Rotator {
  readonly #deps: RotationDeps;
  readonly #store: RotationStore;
  readonly #revoker: Revoker;
  readonly #lock = new KeyedLock();

  constructor(deps: RotationDeps, store: RotationStore, revoker: Revoker) {
    this.#deps = deps;
    this.#store = store;
    this.#revoker = revoker;
  }

  /** The scheduled rotation. Its record keeps a failure, and the time of the retry. */
  async rotateDue(rotationId: string, signal: AbortSignal): Promise<void> {
    const due = await this.#store.byId(rotationId);
    await this.#lock.run(rotationId, async () => {
      const rotation = await this.#store.byId(rotationId);
      // A request may have rotated it while this task waited for the lock.
      if (!rotation || rotation.isUnset || rotation.rotatedMs !== due?.rotatedMs) return;
      const isPaused =
        (await isLocked(this.#deps, rotation)) || (await ownerPauseOf(this.#deps, rotation)) !== undefined;
      if (isPaused) return this.#postpone(rotation);
      await this.#attempt(rotation, signal).catch((error: unknown) => this.#recordFailure(rotation, error, signal));
    });
  }

  /**
   * A rotation on request. Once begun, it goes on without its client.
   *
   * @throws RequestError if the secret has no new version
   */
  rotateNow(rotationId: string, clientSignal: AbortSignal): Promise<Rotated> {
    const { signal } = systemMount(this.#deps).context;
    return this.#lock.run(rotationId, async () => {
      clientSignal.throwIfAborted();
      const rotation = await this.#store.byId(rotationId);
      if (!rotation || rotation.isUnset) throw badRequest(UNSET);
      const pause = await ownerPauseOf(this.#deps, rotation);
      if (pause !== undefined) throw badRequest(pause);
      try {
        return await this.#attempt(rotation, signal);
      } catch (error) {
        await this.#recordFailure(rotation, error, signal);
        throw error;
      }
    });
  }

  #postpone(rotation: Rotation): Promise<void> {
    const { context } = systemMount(this.#deps);
    const dueMs = context.clock.nowMs() + PAUSE_CHECK_MS;
    return context.transact(async (view) => {
      const newest = await this.#store.byId(rotation.id, MountView.storeOf(view));
      if (newest?.owner.sinceMs === rotation.owner.sinceMs && !newest.isUnset)
        await rotationTask.at(context, view, taskNameOf(newest), dueMs);
    });
  }

  async #attempt(rotation: Rotation, signal: AbortSignal): Promise<Rotated> {
    const { clock, random } = this.#deps;
    const secret = await RotatedSecret.of(this.#deps, rotation);
    await requireCurrent(secret);
    // Otherwise each retry would leave one more key at a provider, which limits their number.
    const unused = rotation.formerValues.filter((former) => isUnused(former) && former.endpoint === undefined);
    if (unused.length > 0) await this.#revoker.revokeNow(rotation, unused, signal);

    const { namespace, endpoint, keys } = rotation;
    const id = random.uuid();
    const creation = { rotationId: rotation.id, id, namespace, path: secret.path, endpoint, keys };
    using client = await RotatorClient.open(this.#deps, creation, signal);
    const intent = await creationIntent.record(systemMount(this.#deps).context, {
      ...creation,
      startMs: clock.nowMs(),
    });
    let isCreated = false;
    try {
      const values = await client.create(id);
      isCreated = true;
      await client.test(id, values);
      const version = await this.#commit(rotation, { id, values, intent, signal });
      return { id, version };
    } catch (error) {
      // Even after an error, such as a proxy's 504, the endpoint may still be creating the key.
      intent.abandon({ mayStillHappen: !isCreated });
      throw error;
    }
  }

  /** Writes the version, the record and the end of the intent in one transaction. @returns the version */
  async #commit(begun: Rotation, { id, values, intent, signal }: Tested): Promise<number> {
    const { clock, random, transactor } = this.#deps;
    return transactor.run(async (tx) => {
      const rotation = await this.#store.byId(begun.id, tx);
      if (!rotation || rotation.isUnset) throw badRequest(UNSET);
      const isChanged = rotation.endpoint.url !== begun.endpoint.url || rotation.keys.join() !== begun.keys.join();
      if (isChanged) throw badRequest('the url or the keys were changed during the rotation');
      // A task that was given up has had its ID revoked.
      signal.throwIfAborted();

      const [secret, view] = await this.#open(tx, rotation);
      const current = await requireCurrent(secret, view);
      const replaced = digestsOf(rotation, current.data, rotation.keys);
      const digests = digestsOf(rotation, values);
      if (digests.every((digest) => replaced.includes(digest)))
        throw new RequestError('outside-failed', "the endpoint's create failed: it returned the current values");

      const nowMs = clock.nowMs();
      const version = current.version + 1;
      const change = { version, timeMs: nowMs };
      const credential = { id, digests, sinceMs: nowMs, version };
      const switched = withCurrent(rotation, credential, change, { replaced, entryId: random.uuid() });
      const next = withValues(switched, [values, current.data]);
      const held = digestsOf(rotation, { ...current.data, ...values });
      // The record comes first, since the write is checked against it like any other.
      await this.#store.put(tx, rotation, { ...withHeld(next, held, change), rotatedMs: nowMs, failure: undefined });
      const written = await secret.rotatable.patch(secret.mount.context, view, secret.name, values);
      assert(written === version, 'a write creates the next version');
      await this.#sendEvent(secret, view, 'rotated', { id, current_version: String(version) });
      intent.settle(view);
      return version;
    });
  }

  /** @throws RequestError `unavailable` while the mount is being moved */
  async #open(tx: Transaction, rotation: Rotation): Promise<readonly [RotatedSecret, StorageView]> {
    const secret = await RotatedSecret.of(this.#deps, rotation);
    if (!(await this.#deps.mounts.stillServes(tx, secret.mount.entry)))
      throw new RequestError('unavailable', 'the mount of the secret is being moved or disabled');
    return [secret, new MountView(tx, secret.mount.storagePrefix)];
  }

  async #sendEvent(
    { mount, rotatable, dataPath }: RotatedSecret,
    view: StorageView,
    outcome: 'rotated' | 'failed',
    details: Readonly<Record<string, string>>,
  ): Promise<void> {
    // The write has an event of its own, which makes clients read the secret again.
    const event = { type: rotatable.events[outcome], path: dataPath, dataPath, modified: false, details };
    await mount.context.events.send(view, event);
  }

  /** @throws the signal's reason, since the next active node repeats what was interrupted */
  async #recordFailure({ id, namespace }: Rotation, error: unknown, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const { clock, log, router } = this.#deps;
    log.warn('failed to rotate a secret; retrying', { namespace: namespace.path, rotation: id, error });
    await this.#store.change(id, async (rotation, tx) => {
      if (rotation.isUnset) return rotation;
      const failure = failedAgain(rotation.failure, reasonOf(error), clock.nowMs());
      const secret = RotatedSecret.in(router.byAccessor(rotation.accessor), rotation.name);
      if (secret && failure.count === 1)
        await this.#sendEvent(secret, new MountView(tx, secret.mount.storagePrefix), 'failed', {});
      return { ...rotation, failure };
    });
  }
}
