import { clientNetwork } from '../network/client-network.ts';
import type { Clock } from '../time/clock.ts';
import { FairQueue } from './fair-queue.ts';

/** The caller that waits. Every request is one. */
export interface QueueCaller {
  readonly connection: { readonly remoteAddress: string };
  readonly signal: AbortSignal;
}

/** Why a wait ended without a grant. */
export type WaitFailure = 'full' | 'timeout' | 'aborted';

export interface QueueLimits {
  /** Beyond this many waiters, the newest one of the group with the most is rejected. Default: 1,000. */
  readonly lengthMax?: number;
  /** The longest wait of a caller. Default, or 0: until its signal aborts. */
  readonly waitMsMax?: number;
}

export interface WaitQueueOptions extends QueueLimits {
  readonly clock: Pick<Clock, 'after'>;
  /** Makes the error of a failed wait. For requests, use `overloaded` of the SDK. */
  readonly error: (failure: WaitFailure) => Error;
}

export interface WaitOptions {
  /** Groups are served round-robin. Default: the caller's network. */
  readonly group?: string | undefined;
  /** Replaces the queue's limit, and also applies without a caller. */
  readonly waitMsMax?: number;
}

interface Waiter<T, W> {
  readonly wanted: W;
  readonly grant: (value: T) => void;
  readonly fail: (error: Error) => void;
}

/**
 * A bounded, fair queue of callers that wait for a resource. Use `Semaphore` if a count describes the resource.
 * `T` is what a waiter is granted, `W` what it asked for.
 */
export class WaitQueue<T, W = undefined> {
  readonly #options: WaitQueueOptions;
  readonly #waiters: FairQueue<Waiter<T, W>>;

  constructor(options: WaitQueueOptions) {
    this.#options = options;
    this.#waiters = new FairQueue(options.lengthMax ?? 1000);
  }

  get length(): number {
    return this.#waiters.length;
  }

  /** @param caller undefined for background work, which is one group without a timeout @throws the queue's `error` */
  wait(wanted: W, caller?: QueueCaller, options: WaitOptions = {}): Promise<T> {
    const { clock, error } = this.#options;
    const signal = caller?.signal;
    if (signal?.aborted) return Promise.reject(error('aborted'));
    const group = options.group ?? (caller ? clientNetwork(caller.connection.remoteAddress) : '');
    const waitMsMax = options.waitMsMax ?? (caller && this.#options.waitMsMax) ?? 0;
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const leave = (failure: WaitFailure): void => {
      this.#waiters.remove(group, waiter);
      waiter.fail(error(failure));
    };
    const onAbort = (): void => leave('aborted');
    const cancelTimer = waitMsMax > 0 ? clock.after(waitMsMax, () => leave('timeout')) : undefined;
    const settle = <V>(how: (value: V) => void, value: V): void => {
      cancelTimer?.();
      signal?.removeEventListener('abort', onAbort);
      how(value);
    };
    const waiter: Waiter<T, W> = {
      wanted,
      grant: (value) => settle(resolve, value),
      fail: (reason) => settle(reject, reason),
    };
    signal?.addEventListener('abort', onAbort, { once: true });
    this.#waiters.push(group, waiter)?.fail(error('full'));
    return promise;
  }

  /** Resumes the next waiter that `fits`. @returns false if there is none */
  grant(value: T, fits: (wanted: W) => boolean = () => true): boolean {
    const next = this.#waiters.shift(({ wanted }) => fits(wanted));
    next?.grant(value);
    return next !== undefined;
  }

  rejectAll(error: Error): void {
    for (let waiter = this.#waiters.shift(); waiter; waiter = this.#waiters.shift()) waiter.fail(error);
  }
}
