import { createCipheriv, createDecipheriv } from 'node:crypto';

const BLOCK = 16;
const NO_VECTOR = new Uint8Array(BLOCK);

const cbcOf = (key: Uint8Array): string => `aes-${String(key.length * 8)}-cbc`;

/** Whole blocks, in CBC mode with an initial vector of zeros and no padding. */
export function encryptBlocks(key: Uint8Array, plain: Uint8Array): Buffer {
  return createCipheriv(cbcOf(key), key, NO_VECTOR).setAutoPadding(false).update(plain);
}

const decryptBlocks = (key: Uint8Array, cipher: Uint8Array): Buffer =>
  createDecipheriv(cbcOf(key), key, NO_VECTOR).setAutoPadding(false).update(cipher);

/** AES in CBC mode with ciphertext stealing, of at least one block (RFC 3962, 5): the last two blocks are swapped. */
export function encryptStealing(key: Uint8Array, plain: Uint8Array): Buffer {
  const blocks = Math.ceil(plain.length / BLOCK);
  const padded = Buffer.concat([plain, Buffer.alloc(blocks * BLOCK - plain.length)]);
  const cipher = encryptBlocks(key, padded);
  if (blocks === 1) return cipher;
  const at = (blocks - 2) * BLOCK;
  const swapped = [cipher.subarray(0, at), cipher.subarray(at + BLOCK), cipher.subarray(at, at + BLOCK)];
  return Buffer.concat(swapped).subarray(0, plain.length);
}

/** Undoes `encryptStealing`. */
export function decryptStealing(key: Uint8Array, cipher: Uint8Array): Buffer {
  const blocks = Math.ceil(cipher.length / BLOCK);
  if (blocks === 1) return decryptBlocks(key, cipher);
  const at = (blocks - 2) * BLOCK;
  const last = cipher.subarray(at, at + BLOCK);
  const cut = cipher.subarray(at + BLOCK);
  // The last block holds the end that the one before it has lost.
  const lost = decryptBlocks(key, last).subarray(cut.length);
  return decryptBlocks(key, Buffer.concat([cipher.subarray(0, at), cut, lost, last])).subarray(0, cipher.length);
}
