/** A key's newest value, or that it was deleted. */
export interface Laid {
  readonly value: Uint8Array | undefined;
}

const DELETED: Laid = { value: undefined };

/**
 * Changes that were applied and are not in LevelDB yet: those of the batch under way, and newer ones. Reads look here
 * first.
 */
export class Overlay {
  #fresh = new Map<string, Laid>();
  #taken: ReadonlyMap<string, Laid> | undefined;

  get(key: string): Laid | undefined {
    if (this.#fresh.size > 0) {
      const laid = this.#fresh.get(key);
      if (laid !== undefined) return laid;
    }
    return this.#taken?.get(key);
  }

  keys(): ReadonlySet<string> {
    return new Set([...this.#fresh.keys(), ...(this.#taken?.keys() ?? [])]);
  }

  put(key: string, value: Uint8Array): void {
    this.#fresh.set(key, { value });
  }

  delete(key: string): void {
    this.#fresh.set(key, DELETED);
  }

  /** Hands everything to a batch; it stays readable until `taken`. */
  take(): ReadonlyMap<string, Laid> {
    const taken = this.#fresh;
    this.#taken = taken;
    this.#fresh = new Map();
    return taken;
  }

  /** The batch is written. */
  taken(): void {
    this.#taken = undefined;
  }

  /** The state was replaced. */
  clear(): void {
    this.#fresh = new Map();
    this.#taken = undefined;
  }
}
