import { Complaints } from '@coffer/outside-login';
import { RequestError, loginSemaphore } from '@coffer/sdk';
import type { MountContext, Request, Semaphore } from '@coffer/sdk';
import { CloudFailure } from './cloud-failure.ts';

const CONCURRENT_MAX = 16;
const WAIT_SECONDS = 10;
const DEADLINE_MS = 20_000;

/** Limits the cloud requests that logins and renewals cause, and keeps the cloud's errors from their clients. */
export class LoginLookups {
  readonly #cloud: string;
  readonly #semaphore: Semaphore;
  readonly #complaints: Complaints;

  /** @param cloud its name in errors */
  constructor(mount: MountContext, cloud: string) {
    this.#cloud = cloud;
    this.#semaphore = loginSemaphore(mount.clock, CONCURRENT_MAX, WAIT_SECONDS);
    this.#complaints = new Complaints(mount);
  }

  /** As `masked`, when it is the client's turn, and with one deadline for all requests of `work`. */
  run<T>(request: Request, what: string, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    return this.#semaphore.run(request, () =>
      this.masked(what, () => work(AbortSignal.any([request.signal, AbortSignal.timeout(DEADLINE_MS)]))),
    );
  }

  /**
   * Logs the details of an `outside-failed` error, which may name accounts and hosts, and throws one without them.
   *
   * @param what the failure: `failed to read the instance`
   */
  async masked<T>(what: string, work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof RequestError) || error.code !== 'outside-failed') throw error;
      this.#complaints.log(what, { error });
      const isThrottled = error instanceof CloudFailure && error.cloudStatus === 429;
      const advice = isThrottled
        ? `: ${this.#cloud} is rate limiting requests; try again later`
        : '; see the server log for details';
      throw new RequestError('outside-failed', what + advice, { cause: error });
    }
  }
}
