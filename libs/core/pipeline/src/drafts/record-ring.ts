import { hashOf } from '../change-table.ts';

/** A record as a thread has found it. */
export interface FoundRecord {
  /** Names this very state of the record: see `RecordRing.holds`. */
  readonly place: number;
  /** As it is stored, in the ring's memory; undefined: there is no such record. */
  readonly envelope: Uint8Array | undefined;
}

/** Keys that share a slot push each other out: one in a hundred of 10,000 keys does. */
const SLOTS = 2 ** 20;
/** The word behind the slots: the place of the next record. */
const HEAD = SLOTS;
const WORDS_BYTES = (SLOTS + 1) * Int32Array.BYTES_PER_ELEMENT;
/** Places are counted in so many bytes. */
const UNIT_BYTES = 64;
/** Here, after 64 GiB of records, the ring is emptied and its places begin anew. No draft is under way for so long. */
const PLACE_MAX = 2 ** 30;
/** Before the key and the envelope stand their lengths, as two 32-bit numbers. */
const LENGTHS_BYTES = 8;
const ABSENT = -1;
/** No record has this place. */
const NOWHERE = 0;

const slotOf = (key: string): number => hashOf(key) & (SLOTS - 1);

/**
 * Stored records in memory that all threads see. They are encrypted, as in the store. Only the main thread writes: it
 * adds them one behind the other, over the oldest. Each slot of keys names the place of one record. Places go on
 * counting from round to round, so that they tell what was overwritten.
 */
export class RecordRing {
  readonly memory: SharedArrayBuffer;
  readonly #words: Int32Array;
  readonly #bytes: Buffer;
  /** Places in one round. */
  readonly #round: number;
  readonly #placeMax: number;

  constructor(memory: SharedArrayBuffer, placeMax = PLACE_MAX) {
    this.memory = memory;
    this.#words = new Int32Array(memory, 0, SLOTS + 1);
    this.#bytes = Buffer.from(memory, WORDS_BYTES);
    this.#round = Math.floor(this.#bytes.length / UNIT_BYTES);
    this.#placeMax = placeMax;
  }

  /** A new one, with room for so many bytes of records. */
  static of(bytes: number): RecordRing {
    return new RecordRing(new SharedArrayBuffer(WORDS_BYTES + bytes));
  }

  /** In the main thread. It takes the slot of another key, too. @param envelope far smaller than the ring */
  put(key: string, envelope: Uint8Array | undefined): void {
    const bytes = this.#bytes;
    const keyBytes = Buffer.byteLength(key);
    const place = this.#reserve(Math.ceil((LENGTHS_BYTES + keyBytes + (envelope?.length ?? 0)) / UNIT_BYTES));
    const at = (place % this.#round) * UNIT_BYTES;
    bytes.writeInt32LE(keyBytes, at);
    bytes.writeInt32LE(envelope?.length ?? ABSENT, at + 4);
    bytes.write(key, at + LENGTHS_BYTES);
    // Natively: V8 copies into shared memory word by word.
    if (envelope) Buffer.prototype.copy.call(envelope, bytes, at + LENGTHS_BYTES + keyBytes);
    Atomics.store(this.#words, slotOf(key), place);
  }

  /** Moves the head before anything is overwritten. No record goes round the end. */
  #reserve(units: number): number {
    let place = Atomics.load(this.#words, HEAD);
    if (place >= this.#placeMax) this.clear();
    if (place === NOWHERE || place >= this.#placeMax) place = this.#round;
    const left = this.#round - (place % this.#round);
    if (units > left) place += left;
    Atomics.store(this.#words, HEAD, place + units);
    return place;
  }

  /** In the main thread: the record has changed. */
  remove(key: string): void {
    Atomics.store(this.#words, slotOf(key), NOWHERE);
  }

  /** In the main thread: all have changed. */
  clear(): void {
    this.#words.fill(NOWHERE, 0, SLOTS);
  }

  /**
   * In any thread. The main one may change or overwrite the record meanwhile. So what is made from it counts only where
   * the main thread finds later that it `holds`.
   *
   * @returns undefined where the key is not here
   */
  find(key: string): FoundRecord | undefined {
    const bytes = this.#bytes;
    const place = Atomics.load(this.#words, slotOf(key));
    if (!this.#isIntact(place)) return undefined;
    const at = (place % this.#round) * UNIT_BYTES;
    const keyEnd = at + LENGTHS_BYTES + bytes.readInt32LE(at);
    const length = bytes.readInt32LE(at + 4);
    // Again, since torn lengths may name megabytes.
    if (!this.#isIntact(place) || bytes.toString('utf8', at + LENGTHS_BYTES, keyEnd) !== key) return undefined;
    return { place, envelope: length === ABSENT ? undefined : bytes.subarray(keyEnd, keyEnd + length) };
  }

  /** Whether the record that was found at a place is still the newest, and none of its bytes was ever overwritten. */
  holds(key: string, place: number): boolean {
    return Atomics.load(this.#words, slotOf(key)) === place && this.#isIntact(place);
  }

  #isIntact(place: number): boolean {
    return place !== NOWHERE && Atomics.load(this.#words, HEAD) - place <= this.#round;
  }
}
