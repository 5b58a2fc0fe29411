import { FairQueue, clientNetwork, systemClock } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { RequestError } from '../errors.ts';
import type { Request } from '../request.ts';

/** For whom something is done. */
export type Asker = Pick<Request, 'connection' | 'signal'>;

interface Waiter {
  readonly go: () => void;
  readonly giveUp: () => void;
}

const WAITING_MAX = 1000;

/**
 * Places for work that strangers can ask for. They may log in while a server is slow, and would take all descriptors of
 * the node. They wait, and take turns by where they come from. The line has an end, and nothing is begun for a client
 * that has hung up.
 */
export class FairTurns {
  readonly #clock: Pick<Clock, 'after'>;
  readonly #waiting = new FairQueue<Waiter>(WAITING_MAX);
  readonly #refusal: string;
  #free: number;

  /** @param refusal what a client is told that gets no place */
  constructor(
    clock: Pick<Clock, 'after'>,
    places: number,
    refusal = 'too many logins are waiting for the authentication server; try again',
  ) {
    this.#clock = clock;
    this.#refusal = refusal;
    this.#free = places;
  }

  /**
   * Runs `work` when there is a place.
   *
   * @param asker undefined where nobody knows it: all those share one turn
   * @param limitSeconds how long to wait for one at most; 0 for as long as the client does
   * @throws what `work` throws; RequestError 503 where there is no place in time
   */
  async take<T>(asker: Asker | undefined, limitSeconds: number, work: () => Promise<T>): Promise<T> {
    if (asker?.signal.aborted) throw this.#refused();
    if (this.#free > 0) this.#free--;
    else await this.#wait(asker, limitSeconds);
    try {
      return await work();
    } finally {
      const next = this.#waiting.shift();
      // The place is handed over: nobody who comes now takes it.
      if (next) next.go();
      else this.#free++;
    }
  }

  #refused(): RequestError {
    return new RequestError('standby', this.#refusal, { retryAfterSeconds: 1 });
  }

  #wait(asker: Asker | undefined, limitSeconds: number): Promise<void> {
    const network = asker ? clientNetwork(asker.connection.remoteAddress) : '';
    const signal = asker?.signal;
    return new Promise((resolve, reject) => {
      const end = (): void => {
        cancel();
        signal?.removeEventListener('abort', giveUp);
      };
      const giveUp = (): void => {
        end();
        this.#waiting.remove(network, waiter);
        reject(this.#refused());
      };
      const waiter: Waiter = {
        go: () => {
          end();
          resolve();
        },
        giveUp,
      };
      const cancel = limitSeconds > 0 ? this.#clock.after(limitSeconds * 1000, giveUp) : () => undefined;
      signal?.addEventListener('abort', giveUp, { once: true });
      this.#waiting.push(network, waiter)?.giveUp();
    });
  }
}

/** One place, for signatures that take milliseconds of a thread on which the storage writes. */
export const signatureTurns = (): FairTurns =>
  new FairTurns(systemClock, 1, 'too many signature verifications are queued; try again');
