import { isDrawnServiceToken } from '@coffer/core-records';
import { BoundedCache } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';

/** How many revoked tokens are remembered, the latest ones: some megabytes. */
const REMEMBERED_MAX = 50_000;
const SHORT_TOKEN = /^hvs\.[A-Za-z0-9]{24}$/;

/** Whether this program drew it. An id that somebody chose may be given to a new token after a revocation. */
const isDrawn = (text: string): boolean => isDrawnServiceToken(text) || SHORT_TOKEN.test(text);

/**
 * Tokens that this node saw revoked since it was unsealed. Whoever writes to a database can put old rows back there,
 * and with them a revoked token; the nodes that run do not honour it again.
 */
export class RevokedTokens {
  readonly #log: Log;
  /** By salted id: whether the log said that it came back. */
  readonly #ids = new BoundedCache<string, boolean>(REMEMBERED_MAX);

  constructor(log: Log) {
    this.#log = log;
  }

  remember(saltedId: string): void {
    if (this.#ids.get(saltedId) === undefined) this.#ids.set(saltedId, false);
  }

  /** Whether a token that the storage holds was revoked already. */
  refuses(text: string, saltedId: string, accessor: string): boolean {
    const told = this.#ids.get(saltedId);
    if (told === undefined || !isDrawn(text)) return false;
    if (!told) {
      this.#ids.set(saltedId, true);
      this.#log.error('rejected a revoked token that reappeared in storage; check whether storage was rolled back', {
        accessor,
      });
    }
    return true;
  }
}
