import { createHmac, createSecretKey } from 'node:crypto';
import type { KeyObject } from 'node:crypto';

/** HMAC-SHA-256 under one key. OpenSSL holds the key, and wipes it when this object is collected. */
export class KeyedHash {
  readonly #key: KeyObject;

  /** @param key is copied: the caller may wipe it */
  constructor(key: Uint8Array) {
    this.#key = createSecretKey(key);
  }

  /** 64 hexadecimal digits in lower case. A string is hashed as UTF-8. */
  hex(data: string | Uint8Array): string {
    return createHmac('sha256', this.#key).update(data).digest('hex');
  }
}
