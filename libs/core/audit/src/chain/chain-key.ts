import { KeyedHash } from '@coffer/kernel';

/** Hexadecimal digits of an entry's HMAC: 128 bits, the truncation of RFC 4868. */
export const HMAC_LENGTH = 32;
const KEY_ID_LENGTH = 8;

/**
 * Authenticates audit lines. It is derived from the keyring, and has nothing to do with the salts of devices, under
 * which clients can have any text hashed.
 */
export class ChainKey {
  /** Begins the ID of each chain, so that a line of another cluster is not taken for an altered one. */
  readonly id: string;
  readonly #hash: KeyedHash;

  /** @param key is copied: the caller may wipe it */
  constructor(key: Uint8Array) {
    this.#hash = new KeyedHash(key);
    this.id = this.#hash.hex('key-id').slice(0, KEY_ID_LENGTH);
  }

  hmac(data: string | Uint8Array, suffix?: string): string {
    return this.#hash.hex(data, suffix).slice(0, HMAC_LENGTH);
  }
}
