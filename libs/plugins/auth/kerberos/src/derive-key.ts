import { createHmac } from 'node:crypto';
import { encryptBlocks } from './ciphertext-stealing.ts';

const BLOCK_BYTES = 16;
const CONSTANT_BYTES = 5;
const ROTATION_BITS = 13n;

/** The last byte of a constant, by what the key is for (RFC 3961, 5.3). */
export const PURPOSE = { encryption: 0xaa, integrity: 0x55 } as const;

export type Purpose = keyof typeof PURPOSE;

/** What keys are derived by. @param usage for what a message is used: RFC 4120, 7.5.1 */
export function constantOf(usage: number, purpose: Purpose): Buffer {
  const constant = Buffer.alloc(CONSTANT_BYTES);
  constant.writeUInt32BE(usage);
  constant.writeUInt8(PURPOSE[purpose], CONSTANT_BYTES - 1);
  return constant;
}

/** n-fold (RFC 3961, 5.1): rotated copies of the input, cut into pieces of `bytes` and added with end-around carry. */
export function nFold(input: Uint8Array, bytes: number): Buffer {
  const [inputBits, outputBits] = [BigInt(input.length * 8), BigInt(bytes * 8)];
  const rotation = ROTATION_BITS % inputBits;
  let copy = BigInt(`0x${Buffer.from(input).toString('hex')}`);
  let [copies, length] = [0n, 0n];
  // Up to the least common multiple of both lengths.
  do {
    copies = (copies << inputBits) | copy;
    length += inputBits;
    copy = (copy >> rotation) | ((copy & ((1n << rotation) - 1n)) << (inputBits - rotation));
  } while (length % outputBits !== 0n);
  const mask = (1n << outputBits) - 1n;
  let sum = 0n;
  for (; copies > 0n; copies >>= outputBits) sum += copies & mask;
  while (sum > mask) sum = (sum & mask) + (sum >> outputBits);
  return Buffer.from(sum.toString(16).padStart(bytes * 2, '0'), 'hex');
}

/**
 * A key as long as its base key (RFC 3961, 5.1, and RFC 3962, 6). Its blocks are each the encryption of the one before:
 * what CBC mode makes of the constant and zeros.
 */
export function deriveByCipher(base: Uint8Array, constant: Uint8Array): Buffer {
  const first = nFold(constant, BLOCK_BYTES);
  return encryptBlocks(base, Buffer.concat([first, Buffer.alloc(base.length - first.length)]));
}

/** A key of so many bytes, at most one hash (RFC 8009, 3 and 5). */
export function deriveByHash(
  hash: string,
  base: Uint8Array,
  { usage, purpose, bytes }: { readonly usage: number; readonly purpose: Purpose; readonly bytes: number },
): Buffer {
  const [first, bits] = [Buffer.alloc(4), Buffer.alloc(4)];
  first.writeUInt32BE(1);
  bits.writeUInt32BE(bytes * 8);
  const hmac = createHmac(hash, base).update(first).update(constantOf(usage, purpose)).update(Buffer.alloc(1));
  return hmac.update(bits).digest().subarray(0, bytes);
}
