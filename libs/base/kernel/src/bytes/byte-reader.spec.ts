import { ByteReader } from './byte-reader.ts';
import { ByteWriter } from './byte-writer.ts';

const read = (...bytes: readonly number[]): ByteReader =>
  new ByteReader(Uint8Array.from(bytes), (reason) => new RangeError(reason));

/** Reads what was written, all of it. */
function readBack(writer: ByteWriter): ByteReader {
  return read(...writer.view());
}

describe('a byte string', () => {
  it.each([0, 1, 127, 128, 300, 2 ** 31, 2 ** 32 + 5, Number.MAX_SAFE_INTEGER])('carries the number %d', (value) => {
    const writer = new ByteWriter(1);
    writer.varint(value);
    expect(readBack(writer).varint()).toBe(value);
  });

  it('carries texts, bytes and flags in a buffer that grows', () => {
    const writer = new ByteWriter(1);
    writer.text('schlüssel/💰');
    writer.bytes(new Uint8Array(5000).fill(7));
    writer.uint32(0xfffffffe);
    writer.flag(true);
    writer.raw(Uint8Array.of(1, 2));
    const reader = readBack(writer);
    expect(reader.text()).toBe('schlüssel/💰');
    expect(reader.bytes()).toHaveLength(5000);
    expect(reader.uint32()).toBe(0xfffffffe);
    expect(reader.flag()).toBe(true);
    expect([...reader.raw(2)]).toEqual([1, 2]);
    expect(reader.offset).toBe(writer.length);
    expect(() => reader.end()).not.toThrow();
  });

  it('has no place for numbers that are no natural numbers', () => {
    expect(() => new ByteWriter().varint(-1)).toThrow('varint');
    expect(() => new ByteWriter().varint(2 ** 53)).toThrow('varint');
  });
});

describe('damaged bytes', () => {
  it.each([
    ['a number without an end', [...new Uint8Array(12).fill(0xff)], (reader: ByteReader) => reader.varint(), 'eight'],
    ['a number that is cut off', [0x80], (reader: ByteReader) => reader.varint(), 'truncated'],
    ['a number beyond 2^53', [...new Uint8Array(7).fill(0xff), 0x7f], (reader: ByteReader) => reader.varint(), 'safe'],
    ['a number in a longer form', [0x81, 0], (reader: ByteReader) => reader.varint(), 'shortest'],
    ['a text beyond the end', [200, 1, 65], (reader: ByteReader) => reader.text(), 'truncated'],
    ['more things than there are bytes', [3, 1, 1], (reader: ByteReader) => reader.count(1), 'truncated'],
    ['another flag', [2], (reader: ByteReader) => reader.flag(), '0 or 1'],
    ['bytes after the end', [2], (reader: ByteReader) => reader.end(), 'trailing bytes'],
  ])('are refused: %s', (_, bytes, take, reason) => {
    expect(() => take(read(...bytes))).toThrow(RangeError);
    expect(() => take(read(...bytes))).toThrow(reason);
  });
});
