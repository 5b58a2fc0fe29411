type Holders = Map<string, Set<Promise<unknown>>>;

/**
 * Keeps attempts and rollbacks on the same external resource from overlapping. Attempts may overlap each other, and so
 * may rollbacks. A waiting rollback blocks nobody, so it cannot be part of a deadlock.
 */
export class ResourceLocks {
  readonly #attempts: Holders = new Map();
  readonly #rollbacks: Holders = new Map();

  /** Resolves once the running rollbacks have ended. No other starts before `finished` settles. */
  async attempt(resource: string, finished: Promise<unknown>): Promise<void> {
    hold(this.#attempts, resource, finished);
    await Promise.allSettled(this.#rollbacks.get(resource) ?? []);
  }

  /** Runs `work` once no attempt is in progress. @throws what `work` throws; the signal's reason */
  async rollBack(resource: string, signal: AbortSignal, work: () => Promise<void>): Promise<void> {
    while (this.#attempts.has(resource)) await Promise.allSettled(this.#attempts.get(resource) ?? []);
    signal.throwIfAborted();
    const running = work();
    hold(this.#rollbacks, resource, running);
    await running;
  }
}

function hold(holders: Holders, resource: string, until: Promise<unknown>): void {
  const set = holders.get(resource) ?? new Set();
  if (set.has(until)) return;
  holders.set(resource, set.add(until));
  const release = (): void => {
    set.delete(until);
    if (set.size === 0) holders.delete(resource);
  };
  until.then(release, release);
}
