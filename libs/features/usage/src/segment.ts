/*
 * A segment is one record of sorted rows. A row has its key, its times and its counts. The key names only what differs
 * from that of the row before it (front coding). Times and days are distances, which take fewer bytes.
 */
import { ByteReader, ByteWriter } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import type { Row } from './row.ts';
import { dayOf } from './tally-row.ts';

/** A merge holds one segment of each run in memory. */
const SEGMENT_BYTES = 64 * 1024;
const NO_ROW: Row = { context: '', path: '', version: '', address: '', firstMs: 0, lastMs: 0, runs: [] };

/** The length of the common prefix. It splits no surrogate pair, whose halves UTF-8 cannot encode. */
function sharedLength(one: string, other: string): number {
  let length = 0;
  while (length < one.length && one.charCodeAt(length) === other.charCodeAt(length)) length++;
  const splitsPair = length > 0 && (one.charCodeAt(length - 1) & 0xfc00) === 0xd800;
  return splitsPair ? length - 1 : length;
}

/** Zigzag encoding: 0, -1, 1, -2 become 0, 1, 2, 3. */
const toNatural = (integer: number): number => (integer < 0 ? -2 * integer - 1 : 2 * integer);
const fromNatural = (natural: number): number => (natural % 2 === 0 ? natural / 2 : -(natural + 1) / 2);

/** Encodes rows, in the order of `compareRows`, as one segment after another. */
export class SegmentWriter {
  readonly #writer = new ByteWriter();
  #previous = NO_ROW;

  /** Of the segment so far. */
  get bytes(): number {
    return this.#writer.length;
  }

  get isFull(): boolean {
    return this.bytes >= SEGMENT_BYTES;
  }

  /** @returns the bytes that the row takes */
  add(row: Row): number {
    const writer = this.#writer;
    const before = writer.length;
    this.#text(row.context, this.#previous.context);
    this.#text(row.path, this.#previous.path);
    this.#text(row.version, this.#previous.version);
    this.#text(row.address, this.#previous.address);
    writer.varint(toNatural(row.lastMs - this.#previous.lastMs));
    this.#previous = row;
    writer.varint(row.lastMs - row.firstMs);
    writer.varint(row.runs.length);
    for (const run of row.runs) {
      writer.varint(run.length);
      writer.varint(dayOf(row.lastMs) - run[0]);
      for (let index = 1; index < run.length; index++) writer.varint(run[index] ?? 0);
    }
    return writer.length - before;
  }

  /** Returns the segment, and begins the next. */
  take(): Uint8Array {
    const segment = new Uint8Array(this.#writer.view());
    this.#writer.reset();
    this.#previous = NO_ROW;
    return segment;
  }

  /** 0 repeats the previous text. Any other number is one more than the length of their common prefix. */
  #text(text: string, previous: string): void {
    if (text === previous) return this.#writer.varint(0);
    const shared = sharedLength(text, previous);
    this.#writer.varint(shared + 1);
    this.#writer.text(text.slice(shared));
  }
}

function readText(reader: ByteReader, previous: string): string {
  const marker = reader.varint();
  return marker === 0 ? previous : previous.slice(0, marker - 1) + reader.text();
}

function readDays(reader: ByteReader, lastDay: number): Row['runs'] {
  const runs: [number, ...number[]][] = [];
  for (let left = reader.count(1); left > 0; left--) {
    const length = reader.count(1);
    const run: [number, ...number[]] = [lastDay - reader.varint()];
    while (run.length < length) run.push(reader.varint());
    runs.push(run);
  }
  return runs;
}

/** @throws StorageError `corrupt` */
export function* rowsOfSegment(segment: Uint8Array): Generator<Row, undefined> {
  const reader = new ByteReader(segment, (why) => new StorageError('corrupt', `a segment of the usage tallies ${why}`));
  let { context, path, version, address, lastMs } = NO_ROW;
  while (reader.remaining > 0) {
    context = readText(reader, context);
    path = readText(reader, path);
    version = readText(reader, version);
    address = readText(reader, address);
    lastMs += fromNatural(reader.varint());
    const firstMs = lastMs - reader.varint();
    yield { context, path, version, address, firstMs, lastMs, runs: readDays(reader, dayOf(lastMs)) };
  }
}
