import { base32nopad } from '@scure/base';

const DIGITS_PER_GROUP = 8;
const BITS_PER_DIGIT = 5;

/** Encodes bytes in base32 (RFC 4648, section 6), without padding, as authenticators take keys. */
export const encodeBase32 = (bytes: Uint8Array): string => base32nopad.encode(bytes);

/**
 * Decodes base32 in either case, with or without padding.
 *
 * @returns undefined for a text that is not base32
 */
export function decodeBase32(text: string): Uint8Array | undefined {
  const digits = /^([a-z2-7]*)=*$/i.exec(text)?.[1]?.toUpperCase();
  if (digits === undefined) return undefined;
  const bits = digits.length * BITS_PER_DIGIT;
  // A whole digit that is left over belongs to no byte.
  if (bits % 8 >= BITS_PER_DIGIT) return undefined;
  // Many providers make a key of random digits, so the unused bits of its last digit need not be zero. The library
  // rejects that, unless the last group is complete.
  const wholeGroups = digits.padEnd(Math.ceil(digits.length / DIGITS_PER_GROUP) * DIGITS_PER_GROUP, 'A');
  return base32nopad.decode(wholeGroups).slice(0, Math.floor(bits / 8));
}
