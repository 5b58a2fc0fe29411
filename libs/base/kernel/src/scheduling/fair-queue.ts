import { assert } from '../assert.ts';

/**
 * A queue of bounded length in which clients take turns: one item of each, round and round; those of one client in the
 * order in which they came. A client that floods it waits longer itself, and pushes out nobody else.
 */
export class FairQueue<T> {
  /** By client; the one whose turn it is stands first. No list is empty. */
  readonly #waiting = new Map<string, T[]>();
  readonly #lengthMax: number;
  #length = 0;

  constructor(lengthMax: number) {
    assert(lengthMax > 0, 'a queue has room');
    this.#lengthMax = lengthMax;
  }

  get length(): number {
    return this.#length;
  }

  /** @returns the item that had to go, where the queue was full: the newest of the client that has the most */
  push(client: string, item: T): T | undefined {
    const own = this.#waiting.get(client);
    if (own) own.push(item);
    else this.#waiting.set(client, [item]);
    this.#length++;
    return this.#length > this.#lengthMax ? this.#pushOut() : undefined;
  }

  /** Takes out the next item in turn. @param fits passes over others, which keep their place */
  shift(fits: (item: T) => boolean = () => true): T | undefined {
    for (const [client, items] of this.#waiting) {
      const at = items.findIndex(fits);
      if (at === -1) continue;
      const [item] = items.splice(at, 1);
      this.#length--;
      // Each deletion brings V8 nearer to a new table for the map, and only a collection of the whole heap frees these.
      if (items.length > 0 && this.#waiting.size === 1) return item;
      this.#waiting.delete(client);
      if (items.length > 0) this.#waiting.set(client, items);
      return item;
    }
    return undefined;
  }

  /** Takes an item out that need not wait any more; does nothing where it is gone. */
  remove(client: string, item: T): void {
    const items = this.#waiting.get(client);
    const at = items?.indexOf(item) ?? -1;
    if (!items || at === -1) return;
    items.splice(at, 1);
    if (items.length === 0) this.#waiting.delete(client);
    this.#length--;
  }

  #pushOut(): T | undefined {
    let most: [string, T[]] | undefined;
    for (const entry of this.#waiting) if (!most || entry[1].length > most[1].length) most = entry;
    if (!most) return undefined;
    const [client, items] = most;
    this.#length--;
    const item = items.pop();
    if (items.length === 0) this.#waiting.delete(client);
    return item;
  }
}
