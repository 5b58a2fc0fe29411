import { RequestError } from '@coffer/sdk';
import { SecretBusy, UnfinishedWrite, isRejection } from '@coffer/secret-store';
import { auditPush } from './audit-push.ts';
import { WriteStates, left, removing } from './copy-states.ts';
import type { SyncDeps } from './deps.ts';
import { leftMessage } from './left-copies.ts';
import type { Action } from './ownership.ts';
import { associationPauseOf } from './owner-pause.ts';
import { DestinationPaused } from './pause.ts';
import { actionOf, deletionOf, historyOf, readItem } from './plan.ts';
import type { Item, PlanInput, ReadItem } from './plan.ts';
import { mayMissEdit, shownVersion } from './read-lag.ts';
import { readerIn } from './records.ts';
import type { Copy, SubKey } from './records.ts';

type Write = NonNullable<Item['write']>;

/** Whether the other keys of the secret can still be synced. A timeout, for example, would repeat for each. */
export const isKeyFailure = (error: unknown): error is RequestError =>
  isRejection(error) && !(error instanceof DestinationPaused);

/** What an attempt lends to its `CopyUpdater`. */
export interface Progress {
  /** By name. The attempt stores them. */
  readonly copies: Map<string, Copy>;
  /** Keys whose copies are ours for certain, which uses up their `adopt`. */
  readonly confirmed: Set<SubKey>;
  /** Commits the record of a request that is about to be sent. */
  begin(copy: Copy): Promise<void>;
  warn(message: string, name: string): void;
}

/** Sends the requests that make copies current. */
export class CopyUpdater {
  readonly #deps: SyncDeps;
  readonly #input: PlanInput;
  readonly #progress: Progress;
  readonly #signal: AbortSignal;

  constructor(deps: SyncDeps, input: PlanInput, progress: Progress, signal: AbortSignal) {
    this.#deps = deps;
    this.#input = input;
    this.#progress = progress;
    this.#signal = signal;
  }

  /** @returns false if it has to wait for the store @throws RequestError */
  async update(item: Item): Promise<boolean> {
    try {
      const found = await this.#read(item);
      if (found.isStale) return false;
      const action = actionOf(this.#input, found);
      if (item.write && this.#mayMissReplacement(found)) return false;
      if (item.write) await this.#write(found, item.write, action);
      else if (found.copy && !(await this.#remove(found, found.copy, action))) return false;
      if (!this.#progress.copies.get(item.name)?.isUnconfirmed) return true;
      const after = await this.#read(item);
      if (item.write || after.isStale) return !after.isStale;
      const next = actionOf(this.#input, after);
      if (next === 'release') this.#progress.copies.delete(item.name);
      return next !== 'delete';
    } catch (error) {
      if (error instanceof SecretBusy) return false;
      throw error;
    }
  }

  /** Whether reads may still miss a value that someone wrote to a left copy before this association was set. */
  #mayMissReplacement({ copy }: ReadItem): boolean {
    const { association, clock } = this.#input;
    return copy?.left !== undefined && mayMissEdit(copy, clock.nowMs(), association.createdMs);
  }

  async #read(item: Item): Promise<ReadItem> {
    const view = readerIn(this.#deps.barrier, this.#input.namespace.id);
    const copy = this.#progress.copies.get(item.name);
    const found = await readItem(this.#input, { ...item, copy }, view, this.#signal);
    // An inherited copy: this reserves its name.
    if (found.copy && !copy) await this.#progress.begin(found.copy);
    if (found.copy) this.#set(found.copy);
    return found;
  }

  async #write({ key, name, copy = { key, name }, remote }: ReadItem, write: Write, action: Action): Promise<void> {
    if (action === 'none') return this.#finish(copy, write);
    const [{ clock, meter, random }, input] = [this.#deps, this.#input];
    if (action === 'overwrite') {
      meter.count('secrets_sync.drift', { type: input.destination.type });
      this.#progress.warn('a synced secret was changed at the destination; overwriting it', name);
    }
    const id = random.uuid();
    const states = new WriteStates({ ...copy, key }, action, remote, { id, fromMs: clock.nowMs() });
    const sent = { ...write, id, history: historyOf(input, states.unwritten) };
    await this.#push('update', states.sent(), async () => {
      try {
        const written = await input.connection.write(this.#signal, (store, limit) =>
          store.put(name, sent, remote, limit),
        );
        this.#set(states.written(written, write.digest, clock.nowMs()));
        this.#progress.confirmed.add(key);
      } catch (error) {
        if (!(error instanceof UnfinishedWrite)) return this.#failWrite(states, error);
        this.#set({ ...states.written(error.written, write.digest, clock.nowMs()), isUnfinished: true });
        this.#progress.confirmed.add(key);
        throw error.cause instanceof SecretBusy || error.cause instanceof DestinationPaused ? error.cause : error;
      }
    });
  }

  async #failWrite(states: WriteStates, error: unknown): Promise<never> {
    const nowMs = this.#deps.clock.nowMs();
    const isUnwritten = error instanceof RequestError && ['bad-request', 'quota-exceeded'].includes(error.code);
    if (!isUnwritten) this.#set(states.inDoubt(nowMs));
    else if (!states.recovers) this.#set(states.unwritten);
    else {
      this.#set({ ...states.recovering(nowMs), isUnconfirmed: error instanceof SecretBusy });
      // Otherwise the value that was deleted would be readable again.
      if (isKeyFailure(error)) await this.#delete(states.recovering(nowMs), states.unwritten);
    }
    throw error;
  }

  /** Retries only the steps that follow the write of the value. */
  async #finish(copy: Copy, write: Write): Promise<void> {
    const [{ connection }, { name, version = '' }] = [this.#input, copy];
    this.#progress.confirmed.add(copy.key);
    if (!connection.store.finish) return this.#set({ ...copy, isUnfinished: undefined });
    if (!copy.isUnfinished && !copy.incomplete) return;
    const sent = { ...write, history: historyOf(this.#input, copy) };
    await this.#push('update', copy, async () => {
      await connection.write(this.#signal, async (store, limit) => store.finish?.(name, sent, version, limit));
      this.#set({ ...copy, isUnfinished: undefined, incomplete: undefined });
    });
  }

  /** @returns false if it has to wait */
  async #remove({ name, remote }: ReadItem, copy: Copy, action: Action): Promise<boolean> {
    if (action === 'release') {
      if (remote && !remote.isDeleted)
        this.#progress.warn("a synced name holds someone else's secret; leaving it", name);
      this.#progress.copies.delete(name);
    }
    if (action !== 'delete') return true;
    const { clock } = this.#deps;
    if (mayMissEdit(copy, clock.nowMs())) return false;
    const deletion = await deletionOf(this.#input, copy, shownVersion(remote), this.#signal);
    const sent = removing(copy, remote);
    const accepted = { ...sent, changedMs: clock.nowMs(), isUnconfirmed: true };
    if (deletion === 'delete') await this.#delete(sent, accepted);
    else {
      const state = deletion === 'disable' ? await this.#disable(sent) : { isReadable: true };
      const result = left(state.isReadable ? sent : accepted, state);
      this.#set(result);
      if (!copy.left) this.#progress.warn(leftMessage(result), name);
    }
    return true;
  }

  #delete(sent: Copy, accepted: Copy): Promise<void> {
    return this.#push('delete', sent, async () => {
      await this.#input.connection.write(this.#signal, (store, limit) => store.remove(sent.name, limit));
      this.#set(accepted);
    });
  }

  /** A rejection blocks no removal: the destination's role may lack the permission. */
  async #disable(sent: Copy): Promise<NonNullable<Copy['left']>> {
    const [{ connection }, { name, version = '' }, history] = [this.#input, sent, historyOf(this.#input, sent)];
    try {
      await this.#push('delete', sent, () =>
        connection.write(this.#signal, async (store, limit) => store.disable?.(name, version, history, limit)),
      );
      return { isReadable: false };
    } catch (error) {
      if (!isKeyFailure(error)) throw error;
      return { isReadable: true, error: error.message };
    }
  }

  async #push(operation: 'update' | 'delete', sent: Copy, request: () => Promise<void>): Promise<void> {
    const pause = operation === 'update' ? await associationPauseOf(this.#deps, this.#input) : undefined;
    if (pause !== undefined) throw new RequestError('unavailable', pause);
    return auditPush(this.#deps, this.#input, { operation, name: sent.name }, async () => {
      await this.#progress.begin(sent);
      await request();
    });
  }

  #set(copy: Copy): void {
    this.#progress.copies.set(copy.name, copy);
  }
}
