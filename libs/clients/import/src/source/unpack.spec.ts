import { gzipped, snappy } from './old-server.fixture.ts';
import { unpackSnappy } from './snappy.ts';
import { parseEntry, unpack } from './unpack.ts';

/** A stream with one compressed chunk. */
function stream(block: readonly number[]): Uint8Array {
  const length = block.length + 4;
  return Buffer.from([0xff, 6, 0, 0, ...Buffer.from('sNaPpY'), 0, length & 255, length >> 8, 0, 1, 2, 3, 4, ...block]);
}

describe('packed entries', () => {
  it('are read in each form, and as they are', () => {
    expect(parseEntry(gzipped({ a: 1 }))).toEqual({ a: 1 });
    expect(Buffer.from(unpack(snappy(Buffer.from('plain')))).toString()).toBe('plain');
    expect(parseEntry(Buffer.from('{"a":1}'))).toEqual({ a: 1 });
  });

  it('may hold copies of what came before, which overlap what they make', () => {
    // 13 bytes: "ab" as it is, then 11 bytes from 2 back.
    expect(Buffer.from(unpackSnappy(stream([13, 0x04, 97, 98, 0x1d, 2]))).toString()).toBe(
      'abababababababa'.slice(0, 13),
    );
    // The same with two bytes for the offset.
    expect(Buffer.from(unpackSnappy(stream([13, 0x04, 97, 98, 0x2a, 2, 0]))).toString()).toBe('ababababababa');
  });

  it.each([
    ['a copy from before the beginning', stream([13, 0x04, 97, 98, 0x1d, 3])],
    ['a copy of nothing', stream([13, 0x04, 97, 98, 0x1d, 0])],
    ['a literal that ends early', stream([13, 0x30, 97])],
    ['a chunk that ends early', stream([2, 0x04, 97, 98]).subarray(0, -1)],
    ['more than a chunk may hold', stream([0xff, 0xff, 0x7f, 0x04, 97, 98])],
  ])('are refused with %s', (_, bytes) => {
    expect(() => unpackSnappy(bytes)).toThrow('Snappy-compressed entry is corrupt');
  });

  it('are refused where they are no JSON', () => {
    expect(() => parseEntry(Buffer.from('{'))).toThrow('not valid JSON');
    expect(() => parseEntry(Buffer.from('Gx'))).toThrow('cannot be decompressed');
  });
});
