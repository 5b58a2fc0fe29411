import { createDecipheriv } from 'node:crypto';

const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** `nonce ‖ ciphertext ‖ tag`. Undefined where key or bytes are wrong. */
export function openGcm(sealed: Uint8Array, key: Uint8Array, boundTo?: Uint8Array): Uint8Array | undefined {
  if (sealed.length < NONCE_BYTES + TAG_BYTES || key.length !== 32) return undefined;
  const decipher = createDecipheriv('aes-256-gcm', key, sealed.subarray(0, NONCE_BYTES));
  if (boundTo) decipher.setAAD(boundTo);
  decipher.setAuthTag(sealed.subarray(-TAG_BYTES));
  const start = decipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES));
  try {
    return Buffer.concat([start, decipher.final()]);
  } catch {
    // What `final` throws says that the tag is wrong, which the caller explains.
    return undefined;
  }
}
