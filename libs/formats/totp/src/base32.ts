const ALPHABET = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567';
const BITS = 5;

/** Bytes in base32 (RFC 4648, section 6), without padding, as authenticators take keys. */
export function encodeBase32(bytes: Uint8Array): string {
  let text = '';
  let held = 0;
  let count = 0;
  for (const byte of bytes) {
    held = ((held << 8) | byte) & 0xfff;
    count += 8;
    while (count >= BITS) {
      count -= BITS;
      text += ALPHABET.charAt((held >> count) & 31);
    }
  }
  return count > 0 ? text + ALPHABET.charAt((held << (BITS - count)) & 31) : text;
}

/**
 * The bytes of a text in base32, in either case, with or without padding.
 *
 * @returns undefined for a text that is none
 */
export function decodeBase32(text: string): Uint8Array | undefined {
  if (!/^[a-z2-7]*=*$/i.test(text)) return undefined;
  const digits = text.toUpperCase().replace(/=+$/, '');
  const bytes: number[] = [];
  let held = 0;
  let count = 0;
  for (const digit of digits) {
    held = ((held << BITS) | ALPHABET.indexOf(digit)) & 0xfff;
    count += BITS;
    if (count < 8) continue;
    count -= 8;
    bytes.push((held >> count) & 0xff);
  }
  // A whole digit that is left over belongs to no byte.
  return count >= BITS ? undefined : Uint8Array.from(bytes);
}
