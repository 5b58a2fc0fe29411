import { KeyedLock } from '@coffer/kernel';

/** @deprecated Use `KeyedLock`. */
export class TurnsByName {
  readonly #lock = new KeyedLock();

  /** @throws what `work` throws */
  take<T>(name: string, work: () => Promise<T>): Promise<T> {
    return this.#lock.run(name, work);
  }
}
