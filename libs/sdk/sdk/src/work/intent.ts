import { assert } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { MountContext } from '../engine.ts';
import type { StorageView } from '../storage-view.ts';

/**
 * A kind of effect outside of the store, and what becomes of one that was begun and not settled: undone, or finished.
 */
export interface IntentType<E> {
  readonly kind: string;
  /**
   * The effect creates something new, such as a user, and changes nothing that exists. A restored copy of a cluster
   * rejects all other effects until it takes over. It has no effect in an external plugin.
   */
  readonly onlyCreates?: boolean;
  /**
   * How long after it was given up an effect may still come to be, in milliseconds: a server gets a wish late, or the
   * node that was lost goes on. It is undone for the second time then. Where it is given, this also holds for an effect
   * that failed by any other error than `bad-request`. 10 minutes if left out.
   */
  readonly latestMs?: number;
  /**
   * Names what the effect changes, where a later attempt can change the same thing. `undo` then never overlaps a
   * request or task that has begun an effect of this kind on that resource, so it finds that attempt either stored or
   * failed. `undo` must not wait for a lock that the engine holds while it begins an effect.
   */
  readonly resource?: (data: Readonly<Record<string, unknown>>) => string;
  /** Tolerates that the effect never happened, or was undone already. What fails is tried again. */
  readonly undo?: (engine: E, data: Readonly<Record<string, unknown>>, signal: AbortSignal) => MaybePromise<void>;
  /**
   * The same for what cannot be undone, such as a password that was changed: brings it to its end, and writes that by
   * `mount.transact`.
   */
  readonly resume?: (engine: E, data: Readonly<Record<string, unknown>>, signal: AbortSignal) => MaybePromise<void>;
}

/** An intent that is stored. */
export interface RecordedIntent {
  /** It is over: stored together with what the handler or `transact` writes. */
  settle(view: StorageView): void;
  /**
   * It failed, or nothing came of it: undone (or resumed) at once, in the background.
   *
   * @param options `mayStillHappen`: the server did not answer, so it is undone once more after `latestMs`
   */
  abandon(options?: { readonly mayStillHappen: boolean }): void;
}

export interface DefinedIntent<E, D extends object> extends IntentType<E> {
  /**
   * Stores the intent at once, in a batch of its own; to be done before the effect. On the active node only. For work
   * of the mount itself (`start`, tasks); handlers use `RequestContext.outside`.
   */
  record(mount: MountContext, data: D): Promise<RecordedIntent>;
}

/**
 * Declares an effect outside of the store (a database user, a cloud key) that must not be forgotten when a node dies in
 * between. What is not settled is undone, or resumed, at once where its request or task has ended, and by the next
 * active node as soon as it leads.
 *
 * @example
 *     export const makingUser = defineIntent('user', {
 *       onlyCreates: true,
 *       undo: (database: Database, { name }: User) => database.dropUser(name),
 *     });
 *     // in a handler
 *     const user = await context.outside(makingUser, async (begin, signal) => {
 *       const name = newName();
 *       await begin({ name });
 *       return database.createUser(name, signal);
 *     });
 *
 * @throws AssertionFailure for an empty name, and unless exactly one of `undo` and `resume` is given
 */
export function defineIntent<E, D extends object>(
  kind: string,
  spec:
    | {
        readonly undo: (engine: E, data: D, signal: AbortSignal) => MaybePromise<void>;
        readonly onlyCreates?: boolean;
        readonly latestMs?: number;
        readonly resource?: (data: D) => string;
      }
    | { readonly resume: (engine: E, data: D, signal: AbortSignal) => MaybePromise<void> },
): DefinedIntent<E, D> {
  assert(kind !== '', 'an intent has a name');
  assert('undo' in spec !== 'resume' in spec, 'an intent is undone or resumed');
  return Object.freeze({
    // What comes back is what `record` took: the type that the store forgets.
    ...(spec as unknown as Pick<IntentType<E>, 'undo' | 'resume' | 'onlyCreates' | 'latestMs' | 'resource'>),
    kind,
    async record({ intents }: MountContext, data: D): Promise<RecordedIntent> {
      const id = await intents.record(kind, data as Readonly<Record<string, unknown>>);
      return { settle: (view) => intents.settle(view, id), abandon: (options) => intents.abandon(id, options) };
    },
  });
}
