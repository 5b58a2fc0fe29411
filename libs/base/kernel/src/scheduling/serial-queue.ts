import { KeyedLock } from './keyed-lock.ts';

/** A mutex: a `KeyedLock` with one key. */
export class SerialQueue {
  readonly #lock = new KeyedLock();

  /** Runs `work` once all earlier work has settled. @throws what `work` throws */
  take<T>(work: () => Promise<T>): Promise<T> {
    return this.#lock.run('', work);
  }

  /** Resolves once all work queued so far has settled. */
  drain(): Promise<void> {
    return this.#lock.run('', () => Promise.resolve());
  }
}
