import type { CancelTimer, Clock } from '@coffer/kernel';

/** How often a stream is authorized again, whether or not it sends anything, in milliseconds. */
const REAUTHORIZE_MS = 1000;

type Chunk = IteratorResult<Uint8Array, undefined>;
const DONE: Chunk = { done: true, value: undefined };

export interface StreamGuard {
  /** Rejects once the client may no longer receive the stream. */
  readonly authorize: () => Promise<unknown>;
  /** Called once with the reason, before the stream closes. Never rejects. */
  readonly denied: (error: unknown) => Promise<void>;
  /** See `RawResponse.endless`. Such a stream just ends. Any other fails, so that no client takes a part for all. */
  readonly isEndless: boolean;
  readonly clock: Pick<Clock, 'every'>;
}

/** A streamed body whose client is authorized again before each chunk, and once a second. */
export class AuthorizedStream implements AsyncIterableIterator<Uint8Array> {
  readonly #source: AsyncIterator<Uint8Array>;
  readonly #guard: StreamGuard;
  readonly #stopTimer: CancelTimer;
  /** Set with the first denial; resolves when that has been reported. */
  #denial: Promise<{ readonly error: unknown }> | undefined;
  /** Wakes a reader that waits for the source. */
  #interrupt: () => void = () => undefined;
  #closed: Promise<unknown> | undefined;

  constructor(source: AsyncIterable<Uint8Array>, guard: StreamGuard) {
    this.#source = source[Symbol.asyncIterator]();
    this.#guard = guard;
    this.#stopTimer = guard.clock.every(REAUTHORIZE_MS, () => void this.#authorize());
  }

  async next(): Promise<Chunk> {
    const chunk = this.#denial ? DONE : await this.#read();
    // An endless source ends when it finds out itself that the client is denied: that has to be reported, too.
    if (!chunk.done || this.#guard.isEndless) await this.#authorize();
    if (!chunk.done && !this.#denial) return chunk;
    const denial = await this.#denial;
    await this.#close();
    if (denial && !this.#guard.isEndless) throw denial.error;
    return DONE;
  }

  async return(): Promise<Chunk> {
    await this.#close();
    return DONE;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async #read(): Promise<Chunk> {
    try {
      return await new Promise<Chunk>((resolve, reject) => {
        this.#interrupt = () => resolve(DONE);
        this.#source.next().then(resolve, reject);
      });
    } catch (error) {
      this.#stopTimer();
      throw error;
    }
  }

  async #authorize(): Promise<void> {
    if (this.#denial ?? this.#closed) return;
    try {
      await this.#guard.authorize();
    } catch (error) {
      this.#denial ??= this.#guard.denied(error).then(() => ({ error }));
      this.#interrupt();
    }
  }

  #close(): Promise<unknown> {
    this.#stopTimer();
    return (this.#closed ??= Promise.resolve(this.#source.return?.()));
  }
}
