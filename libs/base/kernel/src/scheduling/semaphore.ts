import { WaitQueue } from './wait-queue.ts';
import type { QueueCaller, WaitOptions, WaitQueueOptions } from './wait-queue.ts';

export interface SemaphoreOptions extends WaitQueueOptions {
  /** For each key. Default: 1. */
  readonly permits?: number;
}

export interface AcquireOptions extends WaitOptions {
  /** Each key has its own permits. All keys share the queue. */
  readonly key?: string;
  /** The key's current number of permits, if that varies. At least 1, or nobody would wake its waiters. */
  readonly permits?: () => number;
}

/** A fair semaphore: a client that floods it lengthens only its own wait. Nothing starts for an aborted caller. */
export class Semaphore {
  readonly #options: SemaphoreOptions;
  readonly #queue: WaitQueue<undefined, string>;
  /** Only keys with a permit in use. */
  readonly #used = new Map<string, number>();

  constructor(options: SemaphoreOptions) {
    this.#options = options;
    this.#queue = new WaitQueue(options);
  }

  /** Holds a permit during `work`, which starts at once if one is free. @throws `error`; what `work` throws */
  async run<T>(caller: QueueCaller | undefined, work: () => Promise<T>, options: AcquireOptions = {}): Promise<T> {
    const granted = this.#request(caller, options);
    if (granted) await granted;
    try {
      return await work();
    } finally {
      this.#release(options);
    }
  }

  /** @returns a function that releases the permit; further calls do nothing @throws `error` */
  async acquire(caller: QueueCaller | undefined, options: AcquireOptions = {}): Promise<() => void> {
    await this.#request(caller, options);
    let isHeld = true;
    return () => {
      if (isHeld) this.#release(options);
      isHeld = false;
    };
  }

  #request(caller: QueueCaller | undefined, options: AcquireOptions): Promise<undefined> | undefined {
    const { key = '' } = options;
    if (caller?.signal.aborted) throw this.#options.error('aborted');
    if (!this.#hasPermit(options)) return this.#queue.wait(key, caller, options);
    this.#count(key, 1);
    return undefined;
  }

  #release(options: AcquireOptions): void {
    const { key = '' } = options;
    this.#count(key, -1);
    // Counted before the waiter resumes, so that no newcomer takes its permit.
    while (this.#hasPermit(options) && this.#queue.grant(undefined, (wanted) => wanted === key)) this.#count(key, 1);
  }

  #hasPermit({ key = '', permits }: AcquireOptions): boolean {
    return (this.#used.get(key) ?? 0) < (permits?.() ?? this.#options.permits ?? 1);
  }

  #count(key: string, change: 1 | -1): void {
    const used = (this.#used.get(key) ?? 0) + change;
    if (used > 0) this.#used.set(key, used);
    else this.#used.delete(key);
  }
}
