export type LockMode = 'shared' | 'exclusive';

interface Queue {
  /** Settles when the last exclusive holder so far is done. */
  exclusive: Promise<unknown>;
  /** The shared holders that came after it. */
  shared: Set<Promise<unknown>>;
  /** Holders and waiters. */
  users: number;
}

/** A readers-writer lock for each path, granted in the order of arrival. */
export class PathLocks {
  readonly #queues = new Map<string, Queue>();

  /** Plugins often ignore case and a trailing slash, so such paths share a lock. @throws what `work` throws */
  async hold<T>(path: string, mode: LockMode, work: () => Promise<T>): Promise<T> {
    const key = path.toLowerCase().replace(/\/$/, '');
    const queue: Queue = this.#queues.get(key) ?? { exclusive: Promise.resolve(), shared: new Set(), users: 0 };
    this.#queues.set(key, queue);
    const { exclusive, shared } = queue;
    const { promise: released, resolve: release } = Promise.withResolvers<undefined>();
    if (mode === 'shared') shared.add(released);
    else Object.assign(queue, { exclusive: released, shared: new Set() });
    queue.users++;
    try {
      await (mode === 'shared' ? exclusive : Promise.all([exclusive, ...shared]));
      return await work();
    } finally {
      shared.delete(released);
      release(undefined);
      if (--queue.users === 0) this.#queues.delete(key);
    }
  }
}
