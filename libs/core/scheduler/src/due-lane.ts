const PLACES = 16;
/** Keys that wait in memory; more stay in the index until there is room. */
const WAITING_MAX = 64;

export interface DueLaneDeps {
  /** Deals with one key; never rejects. */
  readonly settle: (key: string) => Promise<void>;
  /** Tells of a key that was deleted or written while the lane had it, once the lane is done with it. */
  readonly changed: (key: string) => void;
  /** Tells that there is room again, where there was none. */
  readonly room: () => void;
  /** How many entries are dealt with at the same time; 16 if left out. */
  readonly places?: number | undefined;
}

/** What is due of one mount, say: one that hangs takes one place here, and none of others. */
export class DueLane {
  readonly #deps: DueLaneDeps;
  readonly #waiting: string[] = [];
  /** Waiting or under way, and whether each has changed in the index since. */
  readonly #known = new Map<string, boolean>();
  #taken = 0;
  /** The first key that found no room. */
  #left: string | undefined;

  constructor(deps: DueLaneDeps) {
    this.#deps = deps;
  }

  /** Where to look for more of this lane, which had no room for it. */
  get left(): string | undefined {
    return this.#left;
  }

  get hasRoom(): boolean {
    return this.#waiting.length < WAITING_MAX;
  }

  /** @returns false if the lane does not have the key */
  noteChange(key: string): boolean {
    if (!this.#known.has(key)) return false;
    this.#known.set(key, true);
    return true;
  }

  get idle(): boolean {
    return this.#known.size === 0 && this.#left === undefined;
  }

  /** Takes a key of the index, in their order. Without room it stays there, and so do all behind it. */
  offer(key: string): void {
    if (this.#known.has(key)) return;
    if (this.#left !== undefined || !this.hasRoom) {
      // One that failed in the store comes again, and may lie before the others.
      if (this.#left === undefined || key < this.#left) this.#left = key;
      return;
    }
    this.add(key);
  }

  /** Takes a key out of order, and so also without room: a refill would not find it. */
  add(key: string): void {
    if (this.#known.has(key)) return;
    this.#known.set(key, false);
    this.#waiting.push(key);
    this.#next();
  }

  /** From `left` on, keys are offered again. */
  refill(): void {
    this.#left = undefined;
  }

  /** What waits stays in the index. */
  clear(): void {
    for (const key of this.#waiting.splice(0)) this.#known.delete(key);
    this.#left = undefined;
  }

  #next(): void {
    while (this.#taken < (this.#deps.places ?? PLACES)) {
      const key = this.#waiting.shift();
      if (key === undefined) return;
      this.#taken++;
      void this.#deps.settle(key).finally(() => {
        this.#taken--;
        const hasChanged = this.#known.get(key);
        this.#known.delete(key);
        if (hasChanged) this.#deps.changed(key);
        this.#next();
        if (this.#left !== undefined && this.#waiting.length < WAITING_MAX / 2) this.#deps.room();
      });
    }
  }
}
