import { MixedRandom } from './mixed-random.ts';
import { systemRandom } from './random.ts';

const hexOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
/** What the mixture makes of a system that gives nothing but one byte. */
const mixedWith = (byte: number, seed: string): MixedRandom => {
  const random = new MixedRandom({ ...systemRandom, bytes: (count) => new Uint8Array(count).fill(byte) });
  random.stir(Buffer.from(seed));
  return random;
};

it('what may be a key depends on both sources', () => {
  const keys = [mixedWith(0, 'a'), mixedWith(1, 'a'), mixedWith(0, 'b')].map((random) => hexOf(random.bytes(32)));
  expect(new Set(keys).size).toBe(3);
  // The system's bytes are in there as they were, whatever the other source gives.
  expect(Buffer.from(keys[0] ?? '', 'hex').map((byte) => byte ^ 1)).toEqual(Buffer.from(keys[1] ?? '', 'hex'));
});

it('gives other bytes each time, as many as were asked for', () => {
  const random = mixedWith(0, 'a');
  const given = [random.bytes(32), random.bytes(32), random.bytes(10_000)];
  expect(given.map(({ length }) => length)).toEqual([32, 32, 10_000]);
  expect(new Set(given.map((bytes) => hexOf(bytes.subarray(0, 32)))).size).toBe(3);
});

it('is the system alone for what is no key, and before the other source gave any', () => {
  expect(hexOf(mixedWith(0, 'a').bytes(12))).toBe('00'.repeat(12));
  expect(new MixedRandom().bytes(32)).toHaveLength(32);
});
