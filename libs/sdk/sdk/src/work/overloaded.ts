import { Semaphore, systemClock } from '@coffer/kernel';
import type { Clock, WaitFailure } from '@coffer/kernel';
import { RequestError } from '../errors.ts';

/** The `error` of a `Semaphore` for requests: 503 with this text, or 504 for a request that was canceled. */
export const overloaded =
  (clientText: string) =>
  (failure: WaitFailure): RequestError =>
    failure === 'aborted'
      ? new RequestError('gateway-timeout')
      : new RequestError('overloaded', clientText, { retryAfterSeconds: 1 });

/** Bounds a mount's calls to its authentication server: while that is slow, logins would use up all descriptors. */
export function loginSemaphore(clock: Pick<Clock, 'after'>, permits: number, waitSecondsMax = 0): Semaphore {
  const error = overloaded('too many logins are waiting for the authentication server; try again');
  return new Semaphore({ clock, permits, waitMsMax: waitSecondsMax * 1000, error });
}

/** One permit, for signatures that occupy a thread that storage needs. The clock matters only with `waitMsMax`. */
export function signatureSemaphore(clock: Pick<Clock, 'after'> = systemClock): Semaphore {
  return new Semaphore({ clock, error: overloaded('too many signature verifications are queued; try again') });
}
