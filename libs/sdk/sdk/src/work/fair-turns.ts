import { Semaphore, systemClock } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { RequestError } from '../errors.ts';
import type { Request } from '../request.ts';

/** For whom something is done. */
export type Asker = Pick<Request, 'connection' | 'signal'>;

/** @deprecated Use `Semaphore` or `loginSemaphore`. This class reports every failed wait with the code `standby`. */
export class FairTurns {
  readonly #semaphore: Semaphore;

  /** @param refusal what a client is told that gets no place */
  constructor(
    clock: Pick<Clock, 'after'>,
    places: number,
    refusal = 'too many logins are waiting for the authentication server; try again',
  ) {
    const error = (): Error => new RequestError('standby', refusal, { retryAfterSeconds: 1 });
    this.#semaphore = new Semaphore({ clock, permits: places, error });
  }

  /**
   * Runs `work` when there is a place.
   *
   * @param asker undefined where nobody knows it: all those share one turn
   * @param limitSeconds how long to wait for one at most; 0 for as long as the client does
   * @throws what `work` throws; RequestError 503 where there is no place in time
   */
  take<T>(asker: Asker | undefined, limitSeconds: number, work: () => Promise<T>): Promise<T> {
    return this.#semaphore.run(asker, work, { waitMsMax: limitSeconds * 1000 });
  }
}

/** @deprecated Use `signatureSemaphore`. */
export const signatureTurns = (): FairTurns =>
  new FairTurns(systemClock, 1, 'too many signature verifications are queued; try again');
