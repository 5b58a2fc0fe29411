import { compareKeys, InmemBackend } from '@coffer/storage';
import { SeededRandom, testSeed } from '@coffer/testing';
import { checksumOf } from './digest.ts';
import { INDEXED_KEY_BYTES_MAX } from './key-block.ts';
import { KeyIndex } from './key-index.ts';
import { listKeys, listNames } from './listing.ts';

const PARTS = ['a', 'b', '/', '/', '0', '\0', 'é', '\uffee', '😀', 'x'.repeat(90)];
const ALL = { from: '', to: '\u{10ffff}' };

const indexOf = (records: Iterable<readonly [string, number]>): KeyIndex => {
  const index = new KeyIndex();
  for (const [key, checksum] of records) index.set(key, checksum);
  return index;
};

it('agrees with the in-memory store while it grows and empties', async () => {
  const random = new SeededRandom(testSeed(1));
  const text = (parts: number): string => Array.from({ length: parts }, () => PARTS[random.below(10)]).join('');
  const [index, model, checksums] = [new KeyIndex(), new InmemBackend(), new Map<string, number>()];
  const remove = async (key: string): Promise<void> => {
    index.delete(key);
    checksums.delete(key);
    await model.write({ epoch: 1, ops: [{ kind: 'delete', key }] });
  };
  const compare = async (): Promise<void> => {
    expect([...checksums].filter(([key, checksum]) => index.get(key) !== checksum)).toEqual([]);
    expect(await listKeys(index, ALL)).toEqual(model.keys(ALL));
    expect(index.digest).toEqual(indexOf(checksums).digest);
    for (let round = 0; round < 15; round++) {
      const [key, folder] = [text(3), round % 3 === 0 ? '' : `${text(1)}/`];
      const range = { from: key, to: text(2), limit: 50 };
      const page = { after: model.list(folder)[round] ?? '', limit: 40 };
      expect(index.get(key)).toBe(checksums.get(key));
      expect(await listKeys(index, range)).toEqual(model.keys(range));
      expect(await listNames(index, folder, page)).toEqual(model.list(folder, page));
    }
  };
  for (let step = 1; step <= 3000; step++) {
    const key = text(1 + random.below(6)) + (step % 200 === 0 ? 'y'.repeat(7000) : '');
    index.set(key, step * 1_000_003);
    checksums.set(key, step * 1_000_003);
    await model.write({ epoch: 1, ops: [{ kind: 'put', key, value: new Uint8Array() }] });
    await remove(text(1 + random.below(4)));
    if (step % 1500 === 0) await compare();
  }
  for (const key of checksums.keys()) {
    await remove(key);
    if (checksums.size % 700 === 0) await compare();
  }
  expect(index.digest).toEqual({ records: 0, sum: 0 });
});

it('lists a large folder as it was at the call', async () => {
  const names = Array.from({ length: 3000 }, (_, at) => String(10_000 + at));
  const index = indexOf(names.map((name) => [`f/${name}`, 1]));
  const listing = listNames(index, 'f/', {});
  for (const name of names) {
    index.delete(`f/${name}`);
    index.set(`f/${name}x`, 2);
  }
  expect(await listing).toEqual(names);
  expect(await listNames(index, 'f/', {})).toEqual(names.map((name) => `${name}x`));
});

it('is the same when it is filled in order, and can then be changed', () => {
  const keys = PARTS.flatMap((a) => PARTS.flatMap((b) => ['', ...PARTS].map((c) => a + b + c)));
  const sorted = [...new Set(keys)].sort(compareKeys);
  const expected = indexOf(sorted.map((key, at) => [key, at]));
  const index = new KeyIndex();
  const append = index.appender();
  expect(sorted.filter((key, at) => !append(key, at))).toEqual([]);
  for (const each of [index, expected]) {
    for (const key of sorted.slice(100, 200)) each.delete(key);
    for (const key of sorted.slice(150, 400)) each.set(`${key}!`, 1);
  }
  expect([...index.from('')]).toEqual([...expected.from('')]);
  expect(sorted.map((key) => index.get(key))).toEqual(sorted.map((key) => expected.get(key)));
  expect(index.digest).toEqual(expected.digest);
});

it.each(['bb', 'b', 'ba', 'az', ''])('does not append "%s" to "bb"', (key) => {
  const index = new KeyIndex();
  const append = index.appender();
  append('bb', 1);
  expect(append(key, 2)).toBe(false);
  expect([...index.from('')]).toEqual(['bb']);
});

it('keeps readers apart that take turns, with lookups between', () => {
  const keysOf = (folder: string): string[] => Array.from({ length: 200 }, (_, at) => `${folder}/${String(1000 + at)}`);
  const index = indexOf([...keysOf('first'), ...keysOf('other')].map((key) => [key, 1]));
  const first = index.from('first/');
  const other = index.from('other/');
  const pairs = keysOf('').map(() => [first.next().value, index.get('z'.repeat(20)), other.next().value]);
  expect(pairs).toEqual(keysOf('').map((name) => [`first${name}`, undefined, `other${name}`]));
});

it('does not take an overlong key for its beginning', () => {
  const longest = 'k'.repeat(INDEXED_KEY_BYTES_MAX);
  const index = indexOf([[longest, 1]]);
  expect(index.get(longest)).toBe(1);
  expect(index.get(`${longest}😀😀`)).toBeUndefined();
  expect([...index.from(`${longest}😀😀`)]).toEqual([]);
  expect(() => index.set(`${longest}k`, 2)).toThrow('a key fits into the index');
});

it('gives an empty value one checksum, which covers its key', () => {
  const unbacked = new Uint8Array(new ArrayBuffer(0));
  expect(checksumOf('k', unbacked)).toBe(checksumOf('k', Buffer.from('abc').subarray(1, 1)));
  expect(checksumOf('k', unbacked)).not.toBe(checksumOf('l', unbacked));
  expect(checksumOf('ab', Buffer.from('c'))).not.toBe(checksumOf('a', Buffer.from('bc')));
});
