/** How long a read waits for the request for its next page. */
export const SUSPENDED_MS_MAX = 120_000;

/** Reads that the file thread has begun and may continue. One that nobody continues is closed. */
export class SuspendedReads<Read extends { close(): Promise<void> }> {
  readonly #reads = new Map<string, { readonly read: Read; readonly timer: NodeJS.Timeout }>();
  readonly #sizeMax: number;

  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  /** The caller closes it, or suspends it again. */
  take(id: string): Read | undefined {
    const suspended = this.#reads.get(id);
    this.#reads.delete(id);
    clearTimeout(suspended?.timer);
    return suspended?.read;
  }

  /** Closes the oldest if there are too many. */
  async suspend(id: string, read: Read): Promise<void> {
    const timer = setTimeout(() => void this.take(id)?.close(), SUSPENDED_MS_MAX).unref();
    this.#reads.set(id, { read, timer });
    const [oldest = id] = this.#reads.keys();
    if (this.#reads.size > this.#sizeMax) await this.take(oldest)?.close();
  }
}
