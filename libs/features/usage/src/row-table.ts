import { assert, loopShare } from '@coffer/kernel';
import { DAY_MS, dayOf } from './tally-row.ts';
import type { Row } from './row.ts';

/** The columns of a row. The first four are the numbers of texts, in the order of `compareRows`. */
const [CONTEXT, PATH, VERSION, ADDRESS, DAY, COUNT, LAST_MS_OF_DAY] = [0, 1, 2, 3, 4, 5, 6];
const COLUMNS = 7;
const PAGE_BITS = 10;
const ROWS_IN_PAGE = 1 << PAGE_BITS;
/** The bits of a slot that name its row. The others come from the row's hash, so a probe rarely reads another row. */
const ROW_MASK = (1 << 20) - 1;
const SLOTS_MIN = 64;
const LOAD_MAX = 0.85;
/** What a row takes with its slot, and what a text takes beside its characters. */
const ROW_BYTES = 36;
const TEXT_BYTES = 64;

/** An odd multiplier spreads the numbers over the high bits, and the shift brings those down. */
function mix(hash: number, number: number): number {
  const product = Math.imul(hash ^ number, 0x9e3779b1);
  return product ^ (product >>> 15);
}

const hashOf = (context: number, path: number, version: number, address: number): number =>
  mix(mix(mix(mix(0, context), path), version), address);

const entryOf = (hash: number, row: number): number => (hash & ~ROW_MASK) | (row + 1);

/**
 * Counts by day, as rows of numbers that stand for texts. It is a hash table with linear probing in typed arrays,
 * because a `Map` of objects takes ten times the memory.
 */
export class RowTable {
  /** About the memory that it takes. */
  bytes = 0;
  rowCount = 0;
  readonly #texts: string[] = [];
  readonly #numbers = new Map<string, number>();
  readonly #pages: Uint32Array[] = [];
  /** Rows are numbered from 1 here, since 0 is a free slot. */
  #slots = new Int32Array(SLOTS_MIN);

  numberOf(text: string): number {
    const known = this.#numbers.get(text);
    if (known !== undefined) return known;
    // A path is a slice of its request's text, all of which would stay in memory with it.
    const copy = structuredClone(text);
    this.#numbers.set(copy, this.#texts.length);
    this.bytes += TEXT_BYTES + text.length;
    return this.#texts.push(copy) - 1;
  }

  /** Counts one request. The first four arguments come from `numberOf`. */
  count(context: number, path: number, version: number, address: number, nowMs: number): void {
    const day = dayOf(nowMs);
    const msOfDay = nowMs - day * DAY_MS;
    const hash = hashOf(context, path, version, address);
    const slots = this.#slots;
    let slot = hash & (slots.length - 1);
    for (; slots[slot] !== 0; slot = (slot + 1) & (slots.length - 1)) {
      const entry = slots[slot] ?? 0;
      if ((entry & ~ROW_MASK) !== (hash & ~ROW_MASK)) continue;
      const row = (entry & ROW_MASK) - 1;
      if (this.#get(row, CONTEXT) !== context || this.#get(row, PATH) !== path) continue;
      if (this.#get(row, VERSION) !== version || this.#get(row, ADDRESS) !== address) continue;
      if (this.#get(row, DAY) !== day) continue;
      this.#set(row, COUNT, this.#get(row, COUNT) + 1);
      this.#set(row, LAST_MS_OF_DAY, Math.max(this.#get(row, LAST_MS_OF_DAY), msOfDay));
      return;
    }
    assert(this.rowCount < ROW_MASK, 'the caller bounds the rows');
    const row = this.rowCount++;
    if (row % ROWS_IN_PAGE === 0) this.#pages.push(new Uint32Array(ROWS_IN_PAGE * COLUMNS));
    this.#set(row, CONTEXT, context);
    this.#set(row, PATH, path);
    this.#set(row, VERSION, version);
    this.#set(row, ADDRESS, address);
    this.#set(row, DAY, day);
    this.#set(row, COUNT, 1);
    this.#set(row, LAST_MS_OF_DAY, msOfDay);
    slots[slot] = entryOf(hash, row);
    this.bytes += ROW_BYTES;
    if (this.rowCount > this.#slots.length * LOAD_MAX) this.#grow();
  }

  /**
   * The rows in the order of `compareRows`, without those that begin while it runs. A key has a row for each day.
   *
   * @param earliestMs no request came before it. It stands in for the first time of each row.
   */
  async sorted(earliestMs: number): Promise<Iterable<Row>> {
    let order: Uint32Array = new Uint32Array(this.rowCount).map((_, row) => row);
    const ranks = new Uint32Array(this.#texts.length);
    for (const [rank, text] of this.#texts.toSorted().entries()) ranks[this.numberOf(text)] = rank;
    for (const column of [ADDRESS, VERSION, PATH, CONTEXT]) {
      await loopShare();
      order = this.#sortedBy(column, order, ranks);
    }
    return order.values().map((row) => this.#rowAt(row, earliestMs));
  }

  /** One pass of a radix sort, which holds the event loop far less long than a sort by comparisons. It is stable. */
  #sortedBy(column: number, order: Uint32Array, ranks: Uint32Array): Uint32Array {
    const rankOfRow = new Uint32Array(order.length);
    const ends = new Uint32Array(ranks.length);
    for (let row = 0; row < order.length; row++) {
      const rank = ranks[this.#get(row, column)] ?? 0;
      rankOfRow[row] = rank;
      ends[rank] = (ends[rank] ?? 0) + 1;
    }
    for (let rank = 1; rank < ends.length; rank++) ends[rank] = (ends[rank] ?? 0) + (ends[rank - 1] ?? 0);
    const sorted = new Uint32Array(order.length);
    for (let at = order.length - 1; at >= 0; at--) {
      const row = order[at] ?? 0;
      const rank = rankOfRow[row] ?? 0;
      const position = (ends[rank] ?? 0) - 1;
      ends[rank] = position;
      sorted[position] = row;
    }
    return sorted;
  }

  #rowAt(row: number, earliestMs: number): Row {
    const day = this.#get(row, DAY);
    const lastMs = day * DAY_MS + this.#get(row, LAST_MS_OF_DAY);
    const count = this.#get(row, COUNT);
    return {
      context: this.#textAt(row, CONTEXT),
      path: this.#textAt(row, PATH),
      version: this.#textAt(row, VERSION),
      address: this.#textAt(row, ADDRESS),
      firstMs: count === 1 ? lastMs : Math.max(Math.floor(earliestMs), day * DAY_MS),
      lastMs,
      runs: [[day, count]],
    };
  }

  #grow(): void {
    const slots = new Int32Array(this.#slots.length * 2);
    for (let row = 0; row < this.rowCount; row++) {
      const context = this.#get(row, CONTEXT);
      const hash = hashOf(context, this.#get(row, PATH), this.#get(row, VERSION), this.#get(row, ADDRESS));
      let slot = hash & (slots.length - 1);
      while (slots[slot] !== 0) slot = (slot + 1) & (slots.length - 1);
      slots[slot] = entryOf(hash, row);
    }
    this.#slots = slots;
  }

  #get(row: number, column: number): number {
    return this.#pages[row >>> PAGE_BITS]?.[(row % ROWS_IN_PAGE) * COLUMNS + column] ?? 0;
  }

  #set(row: number, column: number, number: number): void {
    const page = this.#pages[row >>> PAGE_BITS];
    assert(page !== undefined, 'a row has a page');
    page[(row % ROWS_IN_PAGE) * COLUMNS + column] = number;
  }

  #textAt(row: number, column: number): string {
    return this.#texts[this.#get(row, column)] ?? '';
  }
}
