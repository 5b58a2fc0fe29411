import { systemClock } from '@coffer/kernel';
import type { CancelTimer, Clock } from '@coffer/kernel';

/** What `auth/token/renew-self` answers, as far as it is read. */
type RenewalAnswer = Readonly<Record<string, unknown>>;

const AGAIN_MS = 60_000;
const RENEWAL_MS_MIN = 1000;

/**
 * Prolongs the life of a token when two thirds of it are over, from the first moment on. A failure is no more than
 * another try a minute later: what it may lead to, the key service says itself, once the token is no longer good.
 */
export class TokenRenewal {
  readonly #renew: (signal: AbortSignal) => Promise<RenewalAnswer>;
  readonly #clock: Clock;
  readonly #ended = new AbortController();
  #cancel: CancelTimer | undefined;

  constructor(renew: (signal: AbortSignal) => Promise<RenewalAnswer>, clock: Clock = systemClock) {
    this.#renew = renew;
    this.#clock = clock;
    this.#next(0);
  }

  stop(): void {
    this.#cancel?.();
    this.#ended.abort(new Error('the server is shutting down'));
  }

  #next(delayMs: number): void {
    this.#cancel = this.#clock.after(delayMs, () => void this.#renewNow());
  }

  async #renewNow(): Promise<void> {
    const pauseMs = await this.#renew(this.#ended.signal).then(pauseAfter, () => AGAIN_MS);
    if (pauseMs !== undefined && !this.#ended.signal.aborted) this.#next(pauseMs);
  }
}

/** Undefined for a token that lives for ever, or cannot be renewed. */
function pauseAfter({ auth }: RenewalAnswer): number | undefined {
  const { lease_duration: seconds, renewable } = (auth ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof seconds !== 'number' || seconds <= 0 || renewable !== true) return undefined;
  return Math.max(RENEWAL_MS_MIN, (seconds * 2000) / 3);
}
