import { createCipheriv, createDecipheriv } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { decodeUtf8Lossy, systemRandom } from '@coffer/kernel';
import type { KeyService, WrappedBytes } from '@coffer/sdk';

export interface NamedKey {
  readonly id: string;
  readonly key: KeyObject;
}

const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/**
 * Keys of 32 bytes: the first encrypts, any of them decrypts. AES-256-GCM (NIST SP 800-38D), the key's id as additional
 * data: id ‖ 0 ‖ nonce (12) ‖ ciphertext ‖ tag (16).
 */
export class StaticKeys implements KeyService {
  readonly #keys: readonly [NamedKey, ...NamedKey[]];

  constructor(keys: readonly [NamedKey, ...NamedKey[]]) {
    this.#keys = keys;
  }

  encrypt(plaintext: Uint8Array): Promise<WrappedBytes> {
    const [{ id, key }] = this.#keys;
    const nonce = systemRandom.bytes(NONCE_BYTES);
    const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(Buffer.from(id));
    const text = Buffer.concat([cipher.update(plaintext), cipher.final()]);
    const ciphertext = Buffer.concat([Buffer.from(`${id}\0`), nonce, text, cipher.getAuthTag()]);
    return Promise.resolve({ keyId: id, ciphertext });
  }

  async decrypt(ciphertext: Uint8Array): Promise<Uint8Array> {
    const idEnd = ciphertext.indexOf(0);
    const id = decodeUtf8Lossy(ciphertext.subarray(0, Math.max(idEnd, 0)));
    const sealed = ciphertext.subarray(idEnd + 1);
    const named = this.#keys.find((one) => one.id === id);
    if (!named) throw new Error(`the key "${id}" is required, but is neither current_key_id nor previous_key_id`);
    await Promise.resolve();
    try {
      const nonce = sealed.subarray(0, NONCE_BYTES);
      const decipher = createDecipheriv('aes-256-gcm', named.key, nonce, { authTagLength: TAG_BYTES });
      decipher.setAAD(Buffer.from(id)).setAuthTag(sealed.subarray(-TAG_BYTES));
      return Buffer.concat([decipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()]);
    } catch (cause) {
      throw new Error(`the key "${id}" is not the key that encrypted the data: never reuse a key ID for another key`, {
        cause,
      });
    }
  }

  close(): void {
    // Nothing is open.
  }
}
