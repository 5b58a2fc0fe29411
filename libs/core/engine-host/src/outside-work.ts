import type { Clock } from '@coffer/kernel';
import { NEVER_ABORTED, RequestError } from '@coffer/sdk';
import type { DefinedIntent, Request, RequestContext, StorageView } from '@coffer/sdk';
import { BegunIntents, notingIntents } from './begun-intents.ts';
import { EngineOverdue, callEngine } from './call-engine.ts';
import type { LiveMount } from '@coffer/core-api';

/**
 * `RequestContext.outside` where nobody could undo what was begun: renewing and revoking are repeated until they have
 * succeeded.
 */
export const nothingOutside: RequestContext['outside'] = () =>
  Promise.reject(new Error('only handlers of requests do things outside by intents'));

interface Effect {
  readonly kind: string;
  readonly begun: BegunIntents;
  result: Promise<unknown>;
  /** `lost`: nobody knows whether it will come to be. */
  state: 'under way' | 'done' | 'failed' | 'lost';
}

/**
 * What a request does outside of the store (`RequestContext.outside`). Its handler may run several times, each effect
 * happens once: a later run finds it by its intent and its place among the calls. What the last run does not claim, or
 * does not commit, is abandoned.
 */
export class OutsideWork {
  readonly #mount: LiveMount;
  readonly #clock: Clock;
  readonly #request: Pick<Request, 'deadlineMs' | 'signal'>;
  readonly #effects: Effect[] = [];
  readonly #finished = Promise.withResolvers<void>();
  /** The request and its running effects. An effect may outlast the request, and still store its result. */
  #running = 1;
  #claimed = new Set<Effect>();
  #settled = new Set<Effect>();

  constructor(mount: LiveMount, clock: Clock, request: Pick<Request, 'deadlineMs' | 'signal'>) {
    this.#mount = mount;
    this.#clock = clock;
    this.#request = request;
  }

  /** Whether the request has begun to change another system. */
  get hasIntents(): boolean {
    return this.#effects.some(({ begun }) => [...begun.ids].length > 0);
  }

  /** The handler runs, perhaps not for the first time. */
  beginRun(): void {
    this.#claimed = new Set();
    this.#settled = new Set();
  }

  /** @throws what `work` throws; `takeoverRefusal`; RequestError `gateway-timeout` at the request's deadline */
  do<D extends object, T>(
    intent: DefinedIntent<never, D>,
    work: (begin: (data: D) => Promise<void>, signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const refusal = !intent.onlyCreates && this.#mount.context.system.takeoverRefusal?.();
    if (refusal) return Promise.reject(refusal);
    const isSame = ({ kind }: Effect): boolean => kind === intent.kind;
    const place = [...this.#claimed].filter(isSame).length;
    const effect = this.#effects.filter(isSame)[place] ?? this.#start(intent, work);
    this.#claimed.add(effect);
    // The same place has the same type of result.
    return effect.result as Promise<T>;
  }

  #start<D extends object, T>(
    intent: DefinedIntent<never, D>,
    work: (begin: (data: D) => Promise<void>, signal: AbortSignal) => Promise<T>,
  ): Effect {
    const { context, gate } = this.#mount;
    const { deadlineMs, signal: client } = this.#request;
    const call = {
      hook: 'outside',
      limitMs: Math.max(0, deadlineMs - this.#clock.monotonicMs()),
      until: client === NEVER_ABORTED ? [context.signal] : [client, context.signal],
    };
    const effect: Effect = {
      kind: intent.kind,
      begun: new BegunIntents(this.#finished.promise),
      state: 'under way',
      result: Promise.resolve(),
    };
    const over = (state: Effect['state']): void => {
      effect.state = state;
      if (effect.begun.over) this.#abandon(effect);
      this.#oneEnded();
      gate?.leave();
    };
    const act = async (signal: AbortSignal): Promise<T> => {
      // The mount is not taken away while something may still happen in its name.
      gate?.stay();
      this.#running++;
      try {
        const result = await work((data) => this.#begin(effect, intent, data, signal), signal);
        over('done');
        return result;
      } catch (error) {
        const isRefused = error instanceof RequestError && error.code === 'bad-request';
        over(intent.latestMs === undefined || isRefused ? 'failed' : 'lost');
        throw error;
      }
    };
    effect.result = callEngine(this.#mount, this.#clock, call, act).catch((error: unknown) => {
      throw error instanceof EngineOverdue ? new RequestError('gateway-timeout', undefined, { cause: error }) : error;
    });
    // A handler may have ended without it.
    effect.result.catch(() => undefined);
    this.#effects.push(effect);
    return effect;
  }

  /**
   * @throws the signal's reason; RequestError `gateway-timeout` also where this node stood still and the signal does
   * not know it yet
   */
  async #begin<D extends object>(
    { begun }: Effect,
    intent: DefinedIntent<never, D>,
    data: D,
    signal: AbortSignal,
  ): Promise<void> {
    signal.throwIfAborted();
    await notingIntents(begun, () => intent.record(this.#mount.context, data));
    signal.throwIfAborted();
    if (this.#clock.monotonicMs() >= this.#request.deadlineMs) throw new RequestError('gateway-timeout');
  }

  /** In the batch of this run: what it claimed is over when that is written. */
  settle(view: StorageView): void {
    for (const effect of this.#claimed) {
      if (effect.state !== 'done') continue;
      this.#settled.add(effect);
      for (const id of effect.begun.ids) this.#mount.context.intents.settle(view, id);
    }
  }

  /** @param committed whether the last run's batch was written, as far as is known: the store has the last word */
  end(committed: boolean): void {
    for (const effect of this.#effects) {
      effect.begun.end();
      if (!committed || !this.#settled.has(effect)) this.#abandon(effect);
    }
    this.#oneEnded();
  }

  #oneEnded(): void {
    if (--this.#running === 0) this.#finished.resolve();
  }

  /** At the end of the request, and again at the end of what it did not wait for. */
  #abandon({ begun, state }: Effect): void {
    const mayStillHappen = state === 'under way' || state === 'lost';
    for (const id of begun.ids) this.#mount.context.intents.abandon(id, { mayStillHappen });
  }
}
