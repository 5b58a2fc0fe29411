import { createHash, randomBytes, timingSafeEqual } from 'node:crypto';

/** What stands before a hash in a signature by PKCS #1, in hex (RFC 8017, section 9.2, note 1; NIST for SHA-3). */
export const DIGEST_INFO: Readonly<Record<string, string>> = {
  sha1: '3021300906052b0e03021a05000414',
  sha224: '302d300d06096086480165030402040500041c',
  sha256: '3031300d060960864801650304020105000420',
  sha384: '3041300d060960864801650304020205000430',
  sha512: '3051300d060960864801650304020305000440',
  'sha3-224': '302d300d06096086480165030402070500041c',
  'sha3-256': '3031300d060960864801650304020805000420',
  'sha3-384': '3041300d060960864801650304020905000430',
  'sha3-512': '3051300d060960864801650304020a05000440',
};

const ZEROS = Buffer.alloc(8);
const TRAILER = 0xbc;

/** MGF1 (RFC 8017, section B.2.1). */
function mask(hash: string, seed: Uint8Array, bytes: number): Buffer {
  const parts: Buffer[] = [];
  for (let count = 0, length = 0; length < bytes; count++) {
    const counter = Buffer.alloc(4);
    counter.writeUInt32BE(count);
    const part = createHash(hash).update(seed).update(counter).digest();
    parts.push(part);
    length += part.length;
  }
  return Buffer.concat(parts).subarray(0, bytes);
}

const xor = (one: Uint8Array, other: Uint8Array): Buffer =>
  Buffer.from(one.map((byte, index) => byte ^ (other[index] ?? 0)));

const digestOf = (hash: string, digest: Uint8Array, salt: Uint8Array): Buffer =>
  createHash(hash).update(ZEROS).update(digest).update(salt).digest();

/**
 * EMSA-PSS for a hash that is there already, which OpenSSL does for whole texts alone (RFC 8017, section 9.1.1).
 *
 * @param bits of the modulus
 * @returns as many bytes as the modulus has
 */
export function encodePss(hash: string, digest: Uint8Array, bits: number, saltBytes: number): Buffer {
  const modulusBytes = Math.ceil(bits / 8);
  const bytes = Math.ceil((bits - 1) / 8);
  const salt = randomBytes(saltBytes);
  const made = digestOf(hash, digest, salt);
  const block = Buffer.alloc(bytes - made.length - 1);
  block[block.length - saltBytes - 1] = 1;
  salt.copy(block, block.length - saltBytes);
  const masked = xor(block, mask(hash, made, block.length));
  masked[0] = (masked[0] ?? 0) & (0xff >> (8 * bytes - (bits - 1)));
  return Buffer.concat([Buffer.alloc(modulusBytes - bytes), masked, made, Buffer.of(TRAILER)]);
}

/** The reverse (section 9.1.2). @param saltBytes undefined for any */
export function isPss(
  hash: string,
  digest: Uint8Array,
  encoded: Buffer,
  bits: number,
  saltBytes: number | undefined,
): boolean {
  const bytes = Math.ceil((bits - 1) / 8);
  const block = encoded.subarray(-bytes);
  const hashed = createHash(hash).digest().length;
  if (block.length < hashed + 2 || block.at(-1) !== TRAILER) return false;
  const made = block.subarray(-hashed - 1, -1);
  const masked = block.subarray(0, -hashed - 1);
  const unused = 8 * bytes - (bits - 1);
  // Bits beyond the modulus are 0. With others one signature would have several forms.
  if ((masked[0] ?? 0) >> (8 - unused) !== 0) return false;
  const opened = xor(masked, mask(hash, made, masked.length));
  opened[0] = (opened[0] ?? 0) & (0xff >> unused);
  const one = opened.findIndex((byte) => byte !== 0);
  if (opened[one] !== 1) return false;
  const salt = opened.subarray(one + 1);
  if (saltBytes !== undefined && salt.length !== saltBytes) return false;
  return timingSafeEqual(digestOf(hash, digest, salt), made);
}
