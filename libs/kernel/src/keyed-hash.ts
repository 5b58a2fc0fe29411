import { hash } from 'node:crypto';

const BLOCK_BYTES = 64;
const DIGEST_BYTES = 32;
/** Texts up to this length are put together with the key in a place that is there already. */
const ROOM_BYTES = 1024;
const INNER_PAD = 0x36;
const OUTER_PAD = 0x5c;

/**
 * HMAC-SHA-256 (RFC 2104) of many short texts under one key, as two calls of OpenSSL's hash. `createHmac` makes a
 * native object for each text, which costs three times as much and has to be collected. A login takes five such hashes,
 * and an audit entry one for each text in it.
 */
export class KeyedHash {
  /** The padded key, and room for what is hashed behind it. */
  readonly #inner = Buffer.alloc(BLOCK_BYTES + ROOM_BYTES);
  readonly #outer = Buffer.alloc(BLOCK_BYTES + DIGEST_BYTES);

  /** @param key is copied: the caller may wipe it */
  constructor(key: Uint8Array) {
    const short = key.length > BLOCK_BYTES ? hash('sha256', key, 'buffer') : key;
    for (let at = 0; at < BLOCK_BYTES; at++) {
      this.#inner[at] = (short[at] ?? 0) ^ INNER_PAD;
      this.#outer[at] = (short[at] ?? 0) ^ OUTER_PAD;
    }
  }

  /** 64 hexadecimal digits in lower case. A text counts as its UTF-8. */
  hex(data: string | Uint8Array): string {
    const isText = typeof data === 'string';
    const end = BLOCK_BYTES + (isText ? Buffer.byteLength(data) : data.length);
    const inner = end <= this.#inner.length ? this.#inner : this.#innerOf(end);
    if (isText) inner.write(data, BLOCK_BYTES);
    else inner.set(data, BLOCK_BYTES);
    this.#outer.write(hash('sha256', inner.subarray(0, end), 'binary'), BLOCK_BYTES, 'binary');
    // Tokens and passwords do not stay here, and neither does a second copy of the key.
    inner.fill(0, inner === this.#inner ? BLOCK_BYTES : 0, end);
    return hash('sha256', this.#outer, 'hex');
  }

  #innerOf(length: number): Buffer {
    const inner = Buffer.alloc(length);
    this.#inner.copy(inner, 0, 0, BLOCK_BYTES);
    return inner;
  }
}
