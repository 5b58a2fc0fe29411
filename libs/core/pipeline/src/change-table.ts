/** What something that was read depends on, and until when it can hold. */
export interface Basis {
  /** `ChangeTable.now`, before anything was read. */
  readonly since: bigint;
  /** Of the keys that were read. */
  readonly slots: readonly number[];
  /** When time alone ends it, in milliseconds since 1970. */
  readonly untilMs: number;
}

/** Keys that share a slot change together: that costs an answer which would still be good, and no more. */
export const SLOTS = 2 ** 17;
/** The words behind the slots. */
const NOW = SLOTS;
const ALL = SLOTS + 1;
const ALONE = SLOTS + 2;
const WORDS = SLOTS + 3;

/** FNV-1a (Fowler, Noll, Vo), 32 bits, with the high ones folded into the low. */
export function hashOf(key: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), 0x01000193);
  return hash ^ (hash >>> 17);
}

export const slotOf = (key: string): number => hashOf(key) & (SLOTS - 1);

/**
 * When keys last changed, counted in applied batches, in memory that all threads of the process see. The main thread
 * writes it in the turn in which a batch becomes visible, and before anybody is told of it: so a thread that finds
 * nothing changed gives no answer that is older than one that somebody has by then.
 */
export class ChangeTable {
  readonly memory: SharedArrayBuffer;
  readonly #words: BigInt64Array;

  /** @param memory of the main thread's table; left out: a new one */
  constructor(memory = new SharedArrayBuffer(WORDS * BigInt64Array.BYTES_PER_ELEMENT)) {
    this.memory = memory;
    this.#words = new BigInt64Array(memory);
  }

  /** The change that was noted last. */
  get now(): bigint {
    return Atomics.load(this.#words, NOW);
  }

  /**
   * Whether nobody else has a copy of the state: then the own one is the newest. Threads look at this first and at
   * changes later, since both were true then.
   */
  get isAlone(): boolean {
    return Atomics.load(this.#words, ALONE) === 1n;
  }

  set isAlone(isAlone: boolean) {
    Atomics.store(this.#words, ALONE, isAlone ? 1n : 0n);
  }

  /** @returns the number of the next change, for `change` and `changeAll` */
  begin(): bigint {
    return Atomics.add(this.#words, NOW, 1n) + 1n;
  }

  change(slot: number, number: bigint): void {
    Atomics.store(this.#words, slot, number);
  }

  /** All that was read counts as changed. */
  changeAll(number = this.begin()): void {
    Atomics.store(this.#words, ALL, number);
  }

  /** Whether nothing has changed that it stands on, and its time is not over. */
  holds({ since, slots, untilMs }: Basis, nowMs: number): boolean {
    if (nowMs >= untilMs || Atomics.load(this.#words, ALL) > since) return false;
    for (const slot of slots) if (Atomics.load(this.#words, slot) > since) return false;
    return true;
  }
}
