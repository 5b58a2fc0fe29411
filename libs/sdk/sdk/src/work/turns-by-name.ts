import { SerialQueue } from '@coffer/kernel';

/** Runs one thing after the other for each name. Names that nobody waits for take no room. */
export class TurnsByName {
  readonly #places = new Map<string, { readonly turns: SerialQueue; waiting: number }>();

  /** @throws what `work` throws */
  async take<T>(name: string, work: () => Promise<T>): Promise<T> {
    const place = this.#places.get(name) ?? { turns: new SerialQueue(), waiting: 0 };
    this.#places.set(name, place);
    place.waiting++;
    try {
      return await place.turns.take(work);
    } finally {
      if (--place.waiting === 0) this.#places.delete(name);
    }
  }
}
