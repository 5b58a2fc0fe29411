import { LOGINS_WAITING, WaitingLine } from '@coffer/core-api';
import type { Client } from '@coffer/core-api';

/** Places for logins under way, some for each name; who finds none waits. */
export class NamePlaces {
  /** How many are taken, of names that have any. Nobody waits for others. */
  readonly #taken = new Map<string, number>();
  readonly #line = new WaitingLine<undefined, string>(LOGINS_WAITING, 'too many logins are queued; try again');

  /**
   * Takes a place.
   *
   * @param placesNow how many there are at the moment; there is always one
   * @returns gives it back
   * @throws RequestError 503 where too many wait, or for too long; 504 where the client went away
   */
  async take(name: string, placesNow: () => number, client: Client): Promise<() => void> {
    const hasPlace = (): boolean => (this.#taken.get(name) ?? 0) < Math.max(1, placesNow());
    if (hasPlace()) this.#count(name, 1);
    else await this.#line.wait(name, client);
    return () => {
      this.#count(name, -1);
      while (hasPlace() && this.#line.give(undefined, (wanted) => wanted === name)) this.#count(name, 1);
    };
  }

  #count(name: string, change: 1 | -1): void {
    const taken = (this.#taken.get(name) ?? 0) + change;
    if (taken > 0) this.#taken.set(name, taken);
    else this.#taken.delete(name);
  }
}
