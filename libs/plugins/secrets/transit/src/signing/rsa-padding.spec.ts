import { createHash } from 'node:crypto';
import { encodePss, isPss } from './rsa-padding.ts';

const BITS = 2048;
const digest = createHash('sha256').update('hello').digest();

describe('PSS of a hash', () => {
  const encoded = encodePss('sha256', digest, BITS, 32);
  const changed = (index: number, by: number): Buffer => {
    const copy = Buffer.from(encoded);
    copy[index] = (copy[index] ?? 0) ^ by;
    return copy;
  };

  it('is read as it was written, with the right length of its salt or any', () => {
    expect(isPss('sha256', digest, encoded, BITS, 32)).toBe(true);
    expect(isPss('sha256', digest, encoded, BITS, undefined)).toBe(true);
    expect(isPss('sha256', digest, encoded, BITS, 20)).toBe(false);
  });

  it.each([
    ['a bit beyond the modulus', 0, 0x80],
    ['a masked byte', 1, 1],
    ['a byte of the hash', 250, 1],
    ['the last byte', 255, 1],
  ])('is refused with %s changed', (_, index, by) => {
    expect(isPss('sha256', digest, changed(index, by), BITS, undefined)).toBe(false);
  });
});
