import { createCipheriv, createDecipheriv } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import type { Random } from '@coffer/kernel';
import { BarrierError } from './barrier.ts';

/** term (4) ‖ version (1) ‖ nonce (12) ‖ ciphertext ‖ tag (16) */
const VERSION = 0x02;
/** The same, and the plaintext is one that `ValueWrap` made. */
const WRAPPED_VERSION = 0x03;
const TERM_BYTES = 4;
const NONCE_AT = TERM_BYTES + 1;
const NONCE_BYTES = 12;
const TEXT_AT = NONCE_AT + NONCE_BYTES;
const TAG_BYTES = 16;

/**
 * 32 bytes. For more than a few uses a KeyObject: given bytes, Node spends several times the encryption on looking at
 * them.
 */
export type CipherKey = Uint8Array | KeyObject;

/** How many bytes longer than its plaintext an envelope is. */
export const ENVELOPE_OVERHEAD_BYTES = TEXT_AT + TAG_BYTES;

/**
 * AES-256-GCM (NIST SP 800-38D) with a random 96-bit nonce; the storage path is the additional data, so that a value
 * moved to another path does not decrypt. The term needs no protection: another one names another key, which does not
 * fit.
 */
export function sealEnvelope(
  term: number,
  key: CipherKey,
  path: string,
  plaintext: Uint8Array,
  random: Random,
  isWrapped = false,
): Uint8Array {
  const envelope = Buffer.alloc(plaintext.length + ENVELOPE_OVERHEAD_BYTES);
  envelope.writeUInt32BE(term, 0);
  envelope[TERM_BYTES] = isWrapped ? WRAPPED_VERSION : VERSION;
  envelope.set(random.bytes(NONCE_BYTES), NONCE_AT);
  const cipher = createCipheriv('aes-256-gcm', key, envelope.subarray(NONCE_AT, TEXT_AT));
  cipher.setAAD(additionalData(path, isWrapped));
  if (plaintext.length > 0) envelope.set(cipher.update(plaintext), TEXT_AT);
  cipher.final();
  envelope.set(cipher.getAuthTag(), TEXT_AT + plaintext.length);
  return envelope;
}

/** The version is part of it: a value is never taken for one of the other. */
const additionalData = (path: string, isWrapped: boolean): Buffer => Buffer.from(isWrapped ? `wrapped\0${path}` : path);

/** Whether the plaintext of an envelope is one that `ValueWrap` made. */
export const isWrappedEnvelope = (envelope: Uint8Array): boolean => envelope[TERM_BYTES] === WRAPPED_VERSION;

/** What `ValueWrap` puts before its own envelope: the ID of its key, and a salt. */
export const WRAP_ID_BYTES = 8;
export const WRAP_SALT_BYTES = 16;

/** The length of the value in an envelope, seal-wrapped or not. */
export function plaintextLength(envelope: Uint8Array): number {
  const wrap = isWrappedEnvelope(envelope) ? WRAP_ID_BYTES + WRAP_SALT_BYTES + ENVELOPE_OVERHEAD_BYTES : 0;
  return Math.max(0, envelope.length - ENVELOPE_OVERHEAD_BYTES - wrap);
}

/** The term under which an envelope was made. @throws BarrierError `corrupt` */
export function termOf(envelope: Uint8Array): number {
  const isKnown = envelope[TERM_BYTES] === VERSION || isWrappedEnvelope(envelope);
  if (envelope.length < TEXT_AT + TAG_BYTES || !isKnown)
    throw new BarrierError('corrupt', 'a stored value has an invalid encryption header');
  return new DataView(envelope.buffer, envelope.byteOffset, TERM_BYTES).getUint32(0);
}

/** @throws BarrierError `wrong-key` if key, path or bytes do not belong together; `corrupt` for what is no envelope */
export function openEnvelope(key: CipherKey, path: string, envelope: Uint8Array): Uint8Array {
  termOf(envelope);
  const decipher = createDecipheriv('aes-256-gcm', key, envelope.subarray(NONCE_AT, TEXT_AT), {
    authTagLength: TAG_BYTES,
  });
  decipher.setAAD(additionalData(path, isWrappedEnvelope(envelope)));
  decipher.setAuthTag(envelope.subarray(envelope.length - TAG_BYTES));
  try {
    const plaintext = decipher.update(envelope.subarray(TEXT_AT, envelope.length - TAG_BYTES));
    decipher.final();
    return plaintext;
  } catch (cause) {
    throw new BarrierError('wrong-key', 'failed to decrypt a stored value', { cause });
  }
}
