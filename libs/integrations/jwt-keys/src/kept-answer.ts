import { sleep } from '@coffer/kernel';
import type { Clock, MaybePromise } from '@coffer/kernel';

export interface KeptAnswerOptions<T> {
  readonly clock: Clock;
  /** Asks the server. */
  readonly ask: () => Promise<T>;
  /** Hears of failures while an older answer serves. */
  readonly failed: (error: unknown) => void;
}

/** After so long it is asked for again. */
const FRESH_MS = 5 * 60_000;
/** The old one serves where the new one takes longer. */
const PATIENCE_MS = 1_000;
/**
 * How often strangers can have a server asked: so many times at once, and then once in a while. A new key of an issuer
 * is therefore known at once, except while somebody sends tokens of keys that nobody has.
 */
const QUESTIONS_MAX = 5;
const QUESTION_MS = 5_000;

/**
 * An answer of a server outside that many requests need. It is asked for once at a time; what was answered serves on
 * while the server is away.
 */
export class KeptAnswer<T> {
  readonly #options: KeptAnswerOptions<T>;
  #known: { readonly answer: T; readonly askedMs: number } | undefined;
  #asking: Promise<T> | undefined;
  #failure: { readonly error: unknown; readonly atMs: number } | undefined;
  #questions = QUESTIONS_MAX;
  #countedMs: number;

  constructor(options: KeptAnswerOptions<T>) {
    this.#options = options;
    this.#countedMs = options.clock.monotonicMs();
  }

  /** @throws what `ask` throws, or last threw, where nothing is known */
  get(): MaybePromise<T> {
    const known = this.#known;
    if (!known) return this.#ask();
    const nowMs = this.#options.clock.monotonicMs();
    const isOld = nowMs - known.askedMs > FRESH_MS;
    // A server that is away is not waited for by each request.
    const hasFailed = this.#failure !== undefined && nowMs - this.#failure.atMs <= FRESH_MS;
    return isOld && !hasFailed ? this.#renewed(known.answer) : known.answer;
  }

  /** The new answer, if it comes soon: something that was withdrawn must not serve on after a quiet time. */
  async #renewed(old: T): Promise<T> {
    const newer = this.newer();
    const waited = sleep(this.#options.clock, PATIENCE_MS).then(() => undefined);
    return (await Promise.race([newer, waited])) ?? old;
  }

  /** Asks again. @returns undefined where the server was asked too often of late, or does not answer */
  async newer(): Promise<T | undefined> {
    if (!this.#asking && !this.#mayAsk()) return undefined;
    try {
      return await this.#ask();
    } catch (error) {
      this.#options.failed(error);
      return undefined;
    }
  }

  #mayAsk(): boolean {
    const nowMs = this.#options.clock.monotonicMs();
    const earned = Math.floor((nowMs - this.#countedMs) / QUESTION_MS);
    this.#countedMs += earned * QUESTION_MS;
    this.#questions = Math.min(QUESTIONS_MAX, this.#questions + earned);
    return this.#questions > 0;
  }

  #ask(): Promise<T> {
    if (this.#asking) return this.#asking;
    if (!this.#mayAsk()) return Promise.reject(this.#failure?.error as Error);
    this.#questions--;
    const askedMs = this.#options.clock.monotonicMs();
    this.#asking = this.#options
      .ask()
      .then(
        (answer) => {
          this.#known = { answer, askedMs };
          this.#failure = undefined;
          return answer;
        },
        (error: unknown) => {
          this.#failure = { error, atMs: this.#options.clock.monotonicMs() };
          throw error;
        },
      )
      .finally(() => (this.#asking = undefined));
    return this.#asking;
  }
}
