import type { PartContext } from '@coffer/core-api';
import { MountView } from '@coffer/core-records';

export type HourlyBudgetDeps = Pick<PartContext, 'clock' | 'transactor'>;

/** Followed by the hour, the budget's name and the client. A record is a list of digests. */
const RECORDS = 'core/incidents/guesses/';
const HOUR_MS = 3_600_000;
/** How many records of past hours one write deletes. */
const DELETIONS_MAX = 16;

/** Counts the different values that each client uses in an hour of the clock. It is stored, to outlast a failover. */
export class HourlyBudget {
  readonly #deps: HourlyBudgetDeps;
  readonly #name: string;
  readonly #max: number;

  constructor(deps: HourlyBudgetDeps, name: string, max: number) {
    this.#deps = deps;
    this.#name = name;
    this.#max = max;
  }

  /**
   * Using a value again is free.
   *
   * @param digests keyed hashes of the values
   * @returns false, and counts none of them, if they exceed the budget
   * @throws RequestError if storage rejects the write
   */
  async spend(client: string, digests: readonly string[]): Promise<boolean> {
    if (digests.length === 0) return true;
    const { clock, transactor } = this.#deps;
    const hourPrefix = `${RECORDS}${String(Math.floor(clock.nowMs() / HOUR_MS))}/`;
    const key = `${hourPrefix}${this.#name}/${client}`;
    return transactor.run(async (tx) => {
      const view = new MountView(tx, '');
      const before = new Set(await view.getJson<readonly string[]>(key));
      const after = before.union(new Set(digests));
      if (after.size > this.#max) return false;
      if (after.size === before.size) return true;

      view.putJson(key, [...after]);
      for (const past of await view.keys({ from: RECORDS, to: hourPrefix, limit: DELETIONS_MAX })) view.delete(past);
      return true;
    });
  }
}
