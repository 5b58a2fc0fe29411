export type LockMode = 'shared' | 'exclusive';

interface Queue {
  /** Settles when the last exclusive holder so far is done. */
  exclusive: Promise<unknown>;
  /** The shared holders that came after it. */
  shared: Set<Promise<unknown>>;
  /** Holders and waiters. */
  users: number;
}

/** A readers-writer lock for each key, granted in the order of arrival. Not reentrant. Idle keys use no memory. */
export class KeyedLock {
  readonly #queues = new Map<string, Queue>();

  /** Holds the lock during `work`, which never starts synchronously. @throws what `work` throws */
  async run<T>(key: string, work: () => Promise<T>, mode: LockMode = 'exclusive'): Promise<T> {
    const queue: Queue = this.#queues.get(key) ?? { exclusive: Promise.resolve(), shared: new Set(), users: 0 };
    this.#queues.set(key, queue);
    const { exclusive, shared } = queue;
    const { promise: released, resolve: release } = Promise.withResolvers<undefined>();
    if (mode === 'shared') shared.add(released);
    else Object.assign(queue, { exclusive: released, shared: new Set() });
    queue.users++;
    try {
      await (mode === 'shared' || shared.size === 0 ? exclusive : Promise.all([exclusive, ...shared]));
      return await work();
    } finally {
      shared.delete(released);
      release(undefined);
      if (--queue.users === 0) this.#queues.delete(key);
    }
  }
}
