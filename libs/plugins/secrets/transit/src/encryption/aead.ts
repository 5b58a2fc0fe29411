import { createCipheriv, createDecipheriv, createHmac, createSecretKey } from 'node:crypto';
import type { CipherGCMTypes, Cipheriv, Decipheriv, KeyObject } from 'node:crypto';
import { badRequest, doOrHandOver } from '@coffer/sdk';
import type { OffLoop } from '@coffer/sdk';
import { byteSlices, discard, forEachSharing, usingThenWipe, wipe } from '@coffer/kernel';
import { derived } from '../keys/derive.ts';
import type { Key, KeyVersion } from '../keys/key.ts';
import { secretKeyOf } from '../keys/key-material.ts';
import type { Aead } from '../keys/key-types.ts';
import { decryptingXChaCha, encryptingXChaCha } from './xchacha.work.ts';
import { checkFipsCipher } from '../fips.ts';
import type { NonceSource } from './nonce-source.ts';

const HMAC_KEY_BYTES = 32;
const TAG_BYTES = 16;
/** OpenSSL lacks this cipher. */
const XCHACHA = 'xchacha20-poly1305';

const nonceBytes = (cipher: Aead['cipher']): number => (cipher === XCHACHA ? 24 : 12);

/** What a text is bound to: it decrypts with the same alone. */
export interface Binding {
  readonly context: Buffer;
  readonly associatedData: Buffer;
}

/** @returns nonce, ciphertext and tag. @throws RequestError */
export async function seal(
  { cipher, keyBytes }: Aead,
  key: Key,
  version: KeyVersion,
  plain: Buffer,
  { context, associatedData }: Binding,
  nonces: NonceSource,
  offLoop: OffLoop,
): Promise<Buffer> {
  const bytes = nonceBytes(cipher);
  if (!key.isDerived)
    return sealWith(cipher, secretKeyOf(version), nonces.bytes(bytes), plain, associatedData, offLoop);
  const made = derived(key, version, context, keyBytes + HMAC_KEY_BYTES);
  try {
    const nonce = key.isConvergent
      ? (await nonceOf(made.subarray(keyBytes), plain, associatedData)).subarray(0, bytes)
      : nonces.bytes(bytes);
    return await sealWith(cipher, createSecretKey(made.subarray(0, keyBytes)), nonce, plain, associatedData, offLoop);
  } finally {
    wipe(made);
  }
}

/** @param nonce must not repeat under this key. @returns nonce, ciphertext and tag */
export async function sealWith(
  cipher: Aead['cipher'],
  key: KeyObject,
  nonce: Uint8Array,
  plain: Uint8Array,
  associatedData: Uint8Array,
  offLoop: OffLoop,
): Promise<Buffer> {
  checkFipsCipher(cipher);
  if (cipher === XCHACHA)
    return Buffer.concat([nonce, await doOrHandOver(offLoop, encryptingXChaCha, plain, key, nonce, associatedData)]);
  const encrypting = createCipheriv(cipher as CipherGCMTypes, key, nonce, { authTagLength: TAG_BYTES });
  encrypting.setAAD(associatedData);
  const sealed = Buffer.alloc(nonce.length + plain.length + TAG_BYTES);
  sealed.set(nonce);
  await transform(encrypting, plain, sealed, nonce.length);
  sealed.set(encrypting.getAuthTag(), nonce.length + plain.length);
  return sealed;
}

/** Runs a stream cipher to its end, yielding to the event loop. @throws Error if a tag does not match */
async function transform(cipher: Cipheriv | Decipheriv, input: Uint8Array, output: Buffer, start = 0): Promise<void> {
  let offset = start;
  await forEachSharing(byteSlices(input), (slice) => {
    const part = cipher.update(slice);
    offset += part.copy(output, offset);
    discard(part);
  });
  cipher.final();
}

/**
 * The same text gets the same nonce, as in Vault, so that it gives the same ciphertext. Associated data counts as well:
 * one nonce for two tags would give the key of the tags away.
 */
async function nonceOf(hmacKey: Buffer, plain: Buffer, associatedData: Buffer): Promise<Buffer> {
  const hmac = createHmac('sha256', hmacKey);
  await forEachSharing(byteSlices(plain), (slice) => hmac.update(slice));
  if (associatedData.length > 0) hmac.update(createHmac('sha256', hmacKey).update(associatedData).digest());
  return hmac.digest();
}

/** @throws RequestError for what this key did not make, or with another binding */
export async function unseal(
  { cipher, keyBytes }: Aead,
  key: Key,
  version: KeyVersion,
  sealed: Buffer,
  { context, associatedData }: Binding,
  offLoop: OffLoop,
): Promise<Buffer> {
  const secret = key.isDerived
    ? usingThenWipe(derived(key, version, context, keyBytes), (made) => createSecretKey(made))
    : secretKeyOf(version);
  return unsealWith(cipher, secret, sealed, associatedData, offLoop);
}

/** Opens what `sealWith` made. @throws RequestError for what another key made, or with other associated data */
export async function unsealWith(
  cipher: Aead['cipher'],
  key: KeyObject,
  sealed: Uint8Array,
  associatedData: Uint8Array,
  offLoop: OffLoop,
): Promise<Buffer> {
  checkFipsCipher(cipher);
  const bytes = nonceBytes(cipher);
  if (sealed.length < bytes) throw badRequest('invalid ciphertext length');
  const [nonce, rest] = [sealed.subarray(0, bytes), sealed.subarray(bytes)];
  const plain = await (cipher === XCHACHA
    ? doOrHandOver(offLoop, decryptingXChaCha, rest, key, nonce, associatedData)
    : decrypt(cipher, key, nonce, rest, associatedData));
  if (!plain) throw badRequest('cipher: message authentication failed');
  return Buffer.from(plain.buffer, plain.byteOffset, plain.length);
}

/** @returns undefined if the tag is too short or does not match */
async function decrypt(
  cipher: Aead['cipher'],
  key: KeyObject,
  nonce: Uint8Array,
  sealed: Uint8Array,
  associatedData: Uint8Array,
): Promise<Uint8Array | undefined> {
  const ciphertext = sealed.subarray(0, -TAG_BYTES);
  const plain = Buffer.alloc(ciphertext.length);
  try {
    const decrypting = createDecipheriv(cipher as CipherGCMTypes, key, nonce, { authTagLength: TAG_BYTES });
    decrypting.setAAD(associatedData).setAuthTag(sealed.subarray(-TAG_BYTES));
    await transform(decrypting, ciphertext, plain);
    return plain;
  } catch {
    // Node throws a plain Error for both.
    return undefined;
  }
}
