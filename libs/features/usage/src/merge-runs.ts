/* The k-way merge of sorted runs, by which both reports and compactions read a tally. */
import { loopShare } from '@coffer/kernel';
import { OTHER_ADDRESSES } from './usage-reports.ts';
import { compareRows } from './row.ts';
import type { Row, RowKey } from './row.ts';
import { rowsOfSegment } from './segment.ts';
import { ADDRESSES_MAX, sumCounts } from './tally-row.ts';
import type { Tally } from './tally-row.ts';

/** The rows between two chances for other requests. */
const ROWS_IN_SLICE = 256;

/** The segments of one flush or compaction, whose rows are sorted from the first to the last. */
export type SortedRun = Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

/** Where a run is being read. */
class Cursor {
  row: Row | undefined;
  readonly #segments: Iterator<Uint8Array> | AsyncIterator<Uint8Array>;
  #rows: Iterator<Row, undefined> | undefined;

  constructor(run: SortedRun) {
    this.#segments = Symbol.asyncIterator in run ? run[Symbol.asyncIterator]() : run[Symbol.iterator]();
  }

  /** Moves to the next row. @returns what to wait for if that lies in the next segment */
  advance(): Promise<void> | undefined {
    this.row = this.#rows?.next().value;
    return this.row ? undefined : this.#load();
  }

  async #load(): Promise<void> {
    const next = await this.#segments.next();
    if (next.done) return;
    this.#rows = rowsOfSegment(next.value);
    await this.advance();
  }
}

/** The cursors whose rows come first, and so have the same key. */
function leastOf(cursors: readonly Cursor[]): readonly Cursor[] {
  let found: Cursor[] = [];
  let least: Row | undefined;
  for (const cursor of cursors) {
    if (!cursor.row) continue;
    const order = least ? compareRows(cursor.row, least) : -1;
    if (order < 0) [found, least] = [[], cursor.row];
    if (order <= 0) found.push(cursor);
  }
  return found;
}

const isSameRequest = (one: RowKey, other: RowKey): boolean => one.path === other.path && one.context === other.context;

/** Adds up equal rows, which come in their order. In the tally of grants, a client's further addresses share a row. */
class RowSums {
  /** The finished rows that nobody has taken yet. */
  readonly rows: Row[] = [];
  readonly #addressesMax: number;
  readonly #firstDay: number;
  #open: Row | undefined;
  /** The finished rows with the client and request of the open one. */
  #addresses = 0;

  constructor(tally: Tally, firstDay: number) {
    // Readers keep every address, because each of them may hold a stale value.
    this.#addressesMax = tally === 'grants' ? ADDRESSES_MAX : Infinity;
    this.#firstDay = firstDay;
  }

  /** @param equal rows with the same key */
  add(equal: readonly Row[]): void {
    const [key] = equal;
    const counts = sumCounts(equal, this.#firstDay);
    if (!key || !counts) return;
    const open = this.#open;
    const isFurtherAddress = open !== undefined && isSameRequest(open, key);
    // A flush has a row for each day of a key.
    if (isFurtherAddress && (this.#addresses === this.#addressesMax || compareRows(open, key) === 0)) {
      this.#open = { ...open, ...sumCounts([open, counts], this.#firstDay) };
      return;
    }
    this.finish();
    this.#addresses = isFurtherAddress ? this.#addresses + 1 : 0;
    const { context, path, version } = key;
    const address = this.#addresses === this.#addressesMax ? OTHER_ADDRESSES : key.address;
    this.#open = { context, path, version, address, firstMs: counts.firstMs, lastMs: counts.lastMs, runs: counts.runs };
  }

  finish(): void {
    if (this.#open) this.rows.push(this.#open);
    this.#open = undefined;
  }
}

/** The sum of the runs, sorted and in slices, without the days before `firstDay`. @throws what reading a run throws */
export async function* mergeRuns(
  tally: Tally,
  runs: readonly SortedRun[],
  firstDay: number,
): AsyncGenerator<readonly Row[]> {
  const cursors = runs.map((run) => new Cursor(run));
  for (const cursor of cursors) await cursor.advance();
  const sums = new RowSums(tally, firstDay);
  for (let least = leastOf(cursors), steps = 1; least.length > 0; least = leastOf(cursors), steps++) {
    const equal: Row[] = [];
    for (const cursor of least) {
      if (cursor.row) equal.push(cursor.row);
      const loading = cursor.advance();
      if (loading) await loading;
    }
    sums.add(equal);
    if (steps % ROWS_IN_SLICE > 0) continue;
    yield sums.rows.splice(0);
    await loopShare();
  }
  sums.finish();
  yield sums.rows;
}
