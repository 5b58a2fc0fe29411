import { createCipheriv, createDecipheriv, createHmac } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { badRequest } from '@coffer/sdk';
import type { Random } from '@coffer/kernel';
import { derived } from './derive.ts';
import type { Key, KeyVersion } from './key.ts';
import { cipherKeyOf } from './key-material.ts';
import type { Aead } from './key-types.ts';
import { shortForm } from './xchacha.ts';

const TAG_BYTES = 16;
const HMAC_KEY_BYTES = 32;
const NOT_AUTHENTIC = 'cipher: message authentication failed';

const nonceBytes = (cipher: Aead['cipher']): number => (cipher === 'xchacha20-poly1305' ? 24 : 12);

/** Cipher, key and nonce as OpenSSL takes them. Node's types have a name for one of the ciphers at a time. */
const forOpenSsl = (cipher: Aead['cipher'], key: Uint8Array | KeyObject, nonce: Uint8Array) =>
  (cipher === 'xchacha20-poly1305' ? ['chacha20-poly1305', ...shortForm(key, nonce)] : [cipher, key, nonce]) as [
    'aes-256-gcm',
    Uint8Array | KeyObject,
    Uint8Array,
  ];

/** What a text is bound to: it decrypts with the same alone. */
export interface Binding {
  readonly context: Buffer;
  readonly associatedData: Buffer;
}

/** @returns nonce, ciphertext and tag. @throws RequestError */
export function seal(
  { cipher, keyBytes }: Aead,
  key: Key,
  version: KeyVersion,
  plain: Buffer,
  { context, associatedData }: Binding,
  random: Random,
): Buffer {
  const bytes = nonceBytes(cipher);
  if (!key.isDerived) return sealWith(cipher, cipherKeyOf(version), random.bytes(bytes), plain, associatedData);
  const made = derived(key, version, context, keyBytes + HMAC_KEY_BYTES);
  const nonce = key.isConvergent
    ? nonceOf(made.subarray(keyBytes), plain, associatedData).subarray(0, bytes)
    : random.bytes(bytes);
  return sealWith(cipher, made.subarray(0, keyBytes), nonce, plain, associatedData);
}

/** @param nonce one that no other text has had with this key. @returns the same */
export function sealWith(
  cipher: Aead['cipher'],
  key: Uint8Array | KeyObject,
  nonce: Uint8Array,
  plain: Uint8Array,
  associatedData: Uint8Array,
): Buffer {
  const sealing = createCipheriv(...forOpenSsl(cipher, key, nonce), { authTagLength: TAG_BYTES });
  if (associatedData.length > 0) sealing.setAAD(associatedData, { plaintextLength: plain.length });
  const text = sealing.update(plain);
  // Nothing is left: these ciphers have no blocks.
  sealing.final();
  return Buffer.concat([nonce, text, sealing.getAuthTag()]);
}

/**
 * The same text gets the same nonce, as in Vault, so that it gives the same ciphertext. Associated data counts as well:
 * one nonce for two tags would give the key of the tags away.
 */
function nonceOf(hmacKey: Buffer, plain: Buffer, associatedData: Buffer): Buffer {
  const hmac = createHmac('sha256', hmacKey).update(plain);
  if (associatedData.length > 0) hmac.update(createHmac('sha256', hmacKey).update(associatedData).digest());
  return hmac.digest();
}

/** @throws RequestError for what this key did not make, or with another binding */
export function unseal(
  { cipher, keyBytes }: Aead,
  key: Key,
  version: KeyVersion,
  sealed: Buffer,
  { context, associatedData }: Binding,
): Buffer {
  const made = key.isDerived ? derived(key, version, context, keyBytes) : cipherKeyOf(version);
  return unsealWith(cipher, made, sealed, associatedData);
}

/** Opens what `sealWith` made. @throws RequestError for what another key made, or with other associated data */
export function unsealWith(
  cipher: Aead['cipher'],
  key: Uint8Array | KeyObject,
  sealed: Uint8Array,
  associatedData: Uint8Array,
): Buffer {
  const bytes = nonceBytes(cipher);
  if (sealed.length < bytes) throw badRequest('invalid ciphertext length');
  if (sealed.length < bytes + TAG_BYTES) throw badRequest(NOT_AUTHENTIC);
  const nonce = sealed.subarray(0, bytes);
  const unsealing = createDecipheriv(...forOpenSsl(cipher, key, nonce), { authTagLength: TAG_BYTES });
  unsealing.setAuthTag(sealed.subarray(-TAG_BYTES));
  const secret = sealed.subarray(bytes, -TAG_BYTES);
  if (associatedData.length > 0) unsealing.setAAD(associatedData, { plaintextLength: secret.length });
  const plain = unsealing.update(secret);
  try {
    unsealing.final();
    return plain;
  } catch {
    // OpenSSL says no more than that the tag is wrong.
    throw badRequest(NOT_AUTHENTIC);
  }
}
