import { createHmac, createSecretKey } from 'node:crypto';
import type { KeyObject } from 'node:crypto';

/** HMAC-SHA-256 under one key. OpenSSL holds the key, and wipes it when this object is collected. */
export class KeyedHash {
  readonly #key: KeyObject;

  /** @param key is copied: the caller may wipe it */
  constructor(key: Uint8Array) {
    this.#key = createSecretKey(key);
  }

  /**
   * 64 hexadecimal digits in lower case. A string is hashed as UTF-8.
   *
   * @param suffix follows the data, which concatenating them would copy
   */
  hex(data: string | Uint8Array, suffix?: string): string {
    const hmac = createHmac('sha256', this.#key).update(data);
    return (suffix === undefined ? hmac : hmac.update(suffix)).digest('hex');
  }
}
