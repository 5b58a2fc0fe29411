import { FairQueue, clientNetwork } from '@coffer/kernel';
import { RequestError } from './errors.ts';
import type { Request } from './request.ts';

/** For whom something is done. */
export type Asker = Pick<Request, 'connection' | 'signal'>;

/** As many as logins may wait for a hash. */
const WAITING_MAX = 1000;

/**
 * Runs one thing after the other, of work that strangers can ask for. Addresses take turns, the line has an end, and
 * nothing is begun for a client that has hung up.
 */
export class ClientTurns {
  /** Each hears whether it is its turn, or has to go. */
  readonly #waiting = new FairQueue<(isItsTurn: boolean) => void>(WAITING_MAX);
  #isTaken = false;

  /**
   * @param asker undefined where nobody knows it: all those share one turn
   * @throws RequestError 503 where too many wait, 504 where the client went away; what `work` throws
   */
  async take<T>(asker: Asker | undefined, work: () => Promise<T>): Promise<T> {
    const isItsTurn = this.#isTaken ? this.#wait(asker) : true;
    this.#isTaken = true;
    if (!(await isItsTurn))
      throw new RequestError('standby', 'too many signatures wait to be checked; try again', { retryAfterSeconds: 1 });
    try {
      if (asker?.signal.aborted) throw new RequestError('gateway-timeout');
      return await work();
    } finally {
      const next = this.#waiting.shift();
      this.#isTaken = next !== undefined;
      next?.(true);
    }
  }

  #wait(asker: Asker | undefined): Promise<boolean> {
    const address = asker ? clientNetwork(asker.connection.remoteAddress) : '';
    return new Promise((tell) => this.#waiting.push(address, tell)?.(false));
  }
}
