import { BoundedCache } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';

const EVERY_MS = 60_000;
const REASONS_MAX = 100;

/** Tells the operator what is wrong with a server outside: once a minute, however many logins fail by it. */
export class Complaints {
  readonly #mount: Pick<MountContext, 'clock' | 'log'>;
  readonly #quietUntilMs = new BoundedCache<string, number>(REASONS_MAX);

  constructor(mount: Pick<MountContext, 'clock' | 'log'>) {
    this.#mount = mount;
  }

  /** @param reason logged anew where it is another one; the message itself if left out */
  log(message: string, fields: Readonly<Record<string, unknown>>, reason = message): void {
    const { clock, log } = this.#mount;
    const nowMs = clock.monotonicMs();
    if (nowMs < (this.#quietUntilMs.get(reason) ?? Number.NEGATIVE_INFINITY)) return;
    this.#quietUntilMs.set(reason, nowMs + EVERY_MS);
    log.warn(message, fields);
  }

  /**
   * Asks a server for somebody who logs in. Strangers are not told what is wrong with it, nor where it is: that stands
   * in the log.
   *
   * @param what the failure: "GitHub cannot be asked"
   * @param told `refusals` where these are about the client's own request
   * @throws RequestError
   */
  async asked<T>(what: string, ask: () => Promise<T>, told: 'refusals' | 'nothing' = 'nothing'): Promise<T> {
    try {
      return await ask();
    } catch (error) {
      if (!(error instanceof RequestError) || (told === 'refusals' && error.code === 'bad-request')) throw error;
      this.log(what, { error });
      throw new RequestError(error.code, `${what}; see the server log for details`, { cause: error });
    }
  }
}
