import { FairQueue, clientNetwork, systemClock } from '@coffer/kernel';
import type { Clock, QueueLimits } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { Client } from './client.ts';

interface Waiter<T, W> {
  readonly client: string;
  readonly wanted: W;
  readonly take: (thing: T) => void;
  readonly fail: (error: Error) => void;
}

/** The node itself, among the clients. */
const OWN = '';

/**
 * Those who wait for something that there is little of. Clients take turns; one that went away waits no more.
 *
 * `T` is what they are given, `W` what they say that they want.
 */
export class WaitingLine<T, W = undefined> {
  readonly #waiting: FairQueue<Waiter<T, W>>;
  readonly #tooLong: string;
  readonly #waitMsMax: number | undefined;
  readonly #clock: Clock;

  /** @param tooLong what a client is told that may not wait, or not any longer */
  constructor({ lengthMax = 1000, waitMsMax }: QueueLimits, tooLong: string, clock: Clock = systemClock) {
    this.#waiting = new FairQueue(lengthMax);
    this.#waitMsMax = waitMsMax;
    this.#tooLong = tooLong;
    this.#clock = clock;
  }

  /**
   * Resolves with what is given in turn.
   *
   * @param client left out for the node's own work
   * @param key who takes turns; by default the client's network
   * @throws RequestError 503 where too many wait, or the client has waited for too long; 504 where it went away
   */
  wait(wanted: W, client?: Client, key?: string): Promise<T> {
    const signal = client?.signal;
    if (signal?.aborted) return Promise.reject(new RequestError('gateway-timeout'));
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const leave = (error: RequestError): void => {
      this.#waiting.remove(waiter.client, waiter);
      waiter.fail(error);
    };
    const giveUp = (): void => leave(new RequestError('gateway-timeout'));
    const stopTimer =
      client && this.#waitMsMax !== undefined
        ? this.#clock.after(this.#waitMsMax, () => leave(this.#refusal()))
        : undefined;
    const settle = (): void => {
      stopTimer?.();
      signal?.removeEventListener('abort', giveUp);
    };
    const waiter: Waiter<T, W> = {
      client: key ?? (client ? clientNetwork(client.connection.remoteAddress) : OWN),
      wanted,
      take: (thing) => {
        settle();
        resolve(thing);
      },
      fail: (error) => {
        settle();
        reject(error);
      },
    };
    signal?.addEventListener('abort', giveUp, { once: true });
    const refused = this.#waiting.push(waiter.client, waiter);
    refused?.fail(this.#refusal());
    return promise;
  }

  #refusal(): RequestError {
    return new RequestError('overloaded', this.#tooLong, { retryAfterSeconds: 1 });
  }

  get length(): number {
    return this.#waiting.length;
  }

  /** Gives to the next in turn who wants this. @returns false where nobody does */
  give(thing: T, fits: (wanted: W) => boolean = () => true): boolean {
    const next = this.#waiting.shift(({ wanted }) => fits(wanted));
    next?.take(thing);
    return next !== undefined;
  }

  /** Fails all that wait with this error. */
  close(error: Error): void {
    for (let waiter = this.#waiting.shift(); waiter; waiter = this.#waiting.shift()) waiter.fail(error);
  }
}
