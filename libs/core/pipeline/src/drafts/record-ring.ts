import { hashOf } from '../change-table.ts';

/** A record as a thread has found it. */
export interface FoundRecord {
  /** Names this very state of the record: see `RecordRing.holds`. */
  readonly stamp: number;
  /** As it is stored, in the ring's memory; undefined: there is no such record. */
  readonly envelope: Uint8Array | undefined;
}

/** Keys that share a slot push each other out: two in a hundred of 10,000 keys do. */
const SLOTS = 2 ** 19;
/** A slot is two words: the place of its cell, and the stamp of the record in it. The next place stands behind all. */
const STAMP = 1;
const HEAD = SLOTS * 2;
const WORDS_BYTES = (HEAD + 1) * Int32Array.BYTES_PER_ELEMENT;
/** Places are counted in so many bytes. */
const UNIT_BYTES = 64;
/** Stamps begin anew here, and places with an empty ring. No draft is under way for a billion records. */
const COUNT_MAX = 2 ** 30;
/** A cell begins with three 32-bit numbers: its units, and the lengths of the key and the envelope behind them. */
const [KEY_LENGTH_AT, LENGTH_AT, KEY_AT] = [4, 8, 12];
const ABSENT = -1;
/** Neither a place nor a stamp. */
const NONE = 0;

const slotOf = (key: string): number => (hashOf(key) & (SLOTS - 1)) * 2;

/**
 * Stored records in memory that all threads see. They are encrypted, as in the store. Only the main thread writes. A
 * record takes the cell of its slot where it fits there; new cells lie one behind the other, over the oldest. Places go
 * on counting from round to round, so that they tell what was overwritten.
 */
export class RecordRing {
  readonly memory: SharedArrayBuffer;
  readonly #words: Int32Array;
  readonly #bytes: Buffer;
  /** Places in one round. */
  readonly #round: number;
  readonly #countMax: number;
  #lastStamp = NONE;

  constructor(memory: SharedArrayBuffer, countMax = COUNT_MAX) {
    this.memory = memory;
    this.#words = new Int32Array(memory, 0, HEAD + 1);
    this.#bytes = Buffer.from(memory, WORDS_BYTES);
    this.#round = Math.floor(this.#bytes.length / UNIT_BYTES);
    this.#countMax = countMax;
  }

  /** A new one, with room for so many bytes of records. */
  static of(bytes: number): RecordRing {
    return new RecordRing(new SharedArrayBuffer(WORDS_BYTES + bytes));
  }

  /** In the main thread. It takes the slot of another key, too. @param envelope far smaller than the ring */
  put(key: string, envelope: Uint8Array | undefined): void {
    const [bytes, slot, keyBytes] = [this.#bytes, slotOf(key), Buffer.byteLength(key)];
    const units = Math.ceil((KEY_AT + keyBytes + (envelope?.length ?? 0)) / UNIT_BYTES);
    Atomics.store(this.#words, slot + STAMP, NONE);
    let place = Atomics.load(this.#words, slot);
    if (!this.#isIntact(place) || bytes.readInt32LE(this.#at(place)) < units) place = this.#newCell(units);
    const at = this.#at(place);
    bytes.writeInt32LE(keyBytes, at + KEY_LENGTH_AT);
    bytes.writeInt32LE(envelope?.length ?? ABSENT, at + LENGTH_AT);
    bytes.write(key, at + KEY_AT);
    if (envelope) bytes.set(envelope, at + KEY_AT + keyBytes);
    this.#lastStamp = (this.#lastStamp % this.#countMax) + 1;
    Atomics.store(this.#words, slot, place);
    // Last: who reads this stamp reads these bytes, or has a stamp that no longer holds.
    Atomics.store(this.#words, slot + STAMP, this.#lastStamp);
  }

  /** No cell goes round the end. @returns its place */
  #newCell(units: number): number {
    if (Atomics.load(this.#words, HEAD) >= this.#countMax) this.clear();
    let place = Atomics.load(this.#words, HEAD) || this.#round;
    const left = this.#round - (place % this.#round);
    if (units > left) place += left;
    Atomics.store(this.#words, HEAD, place + units);
    this.#bytes.writeInt32LE(units, this.#at(place));
    return place;
  }

  /** In the main thread: the record has changed. */
  remove(key: string): void {
    Atomics.store(this.#words, slotOf(key) + STAMP, NONE);
  }

  /** In the main thread: all have changed. */
  clear(): void {
    this.#words.fill(NONE);
  }

  /**
   * In any thread. The main one may change or overwrite the record meanwhile. So what is made from it counts only where
   * the main thread finds later that it `holds`.
   *
   * @returns undefined where the key is not here
   */
  find(key: string): FoundRecord | undefined {
    const [bytes, slot] = [this.#bytes, slotOf(key)];
    const stamp = Atomics.load(this.#words, slot + STAMP);
    if (stamp === NONE) return undefined;
    const at = this.#at(Atomics.load(this.#words, slot));
    const keyEnd = at + KEY_AT + bytes.readInt32LE(at + KEY_LENGTH_AT);
    const length = bytes.readInt32LE(at + LENGTH_AT);
    // Behind the lengths, since those of an overwritten cell may name megabytes.
    if (!this.#holdsAt(slot, stamp) || bytes.toString('utf8', at + KEY_AT, keyEnd) !== key) return undefined;
    return { stamp, envelope: length === ABSENT ? undefined : bytes.subarray(keyEnd, keyEnd + length) };
  }

  /** Whether the record that was found with a stamp is still the newest, and none of its bytes was ever overwritten. */
  holds(key: string, stamp: number): boolean {
    return stamp !== NONE && this.#holdsAt(slotOf(key), stamp);
  }

  #holdsAt(slot: number, stamp: number): boolean {
    return Atomics.load(this.#words, slot + STAMP) === stamp && this.#isIntact(Atomics.load(this.#words, slot));
  }

  #isIntact(place: number): boolean {
    return place !== NONE && Atomics.load(this.#words, HEAD) - place <= this.#round;
  }

  #at(place: number): number {
    return (place % this.#round) * UNIT_BYTES;
  }
}
