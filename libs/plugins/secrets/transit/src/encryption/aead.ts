import { createCipheriv, createDecipheriv, createHmac, createSecretKey } from 'node:crypto';
import type { CipherGCMTypes, Cipheriv, Decipheriv, KeyObject } from 'node:crypto';
import { badRequest, doOrHandOver } from '@coffer/sdk';
import type { OffLoop } from '@coffer/sdk';
import { byteSlices, discard, forEachSharing, usingThenWipe, whenReady, wipe } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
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
export function seal(
  { cipher, keyBytes }: Aead,
  key: Key,
  version: KeyVersion,
  plain: Buffer,
  { context, associatedData }: Binding,
  nonces: NonceSource,
  offLoop: OffLoop,
): MaybePromise<Buffer> {
  const bytes = nonceBytes(cipher);
  if (!key.isDerived)
    return sealWith(cipher, secretKeyOf(version), nonces.bytes(bytes), plain, associatedData, offLoop);
  const { secret, nonce } = usingThenWipe(derived(key, version, context, keyBytes + HMAC_KEY_BYTES), (made) => ({
    secret: createSecretKey(made.subarray(0, keyBytes)),
    nonce: key.isConvergent ? nonceOf(made.subarray(keyBytes), plain, associatedData) : nonces.bytes(bytes),
  }));
  return whenReady(nonce, (ready) =>
    sealWith(cipher, secret, ready.subarray(0, bytes), plain, associatedData, offLoop),
  );
}

/** @param nonce must not repeat under this key. @returns nonce, ciphertext and tag */
export function sealWith(
  cipher: Aead['cipher'],
  key: KeyObject,
  nonce: Uint8Array,
  plain: Uint8Array,
  associatedData: Uint8Array,
  offLoop: OffLoop,
): MaybePromise<Buffer> {
  checkFipsCipher(cipher);
  if (cipher === XCHACHA) {
    const encrypted = doOrHandOver(offLoop, encryptingXChaCha, plain, key, nonce, associatedData);
    return whenReady(encrypted, (rest) => Buffer.concat([nonce, rest]));
  }
  const encrypting = createCipheriv(cipher as CipherGCMTypes, key, nonce, { authTagLength: TAG_BYTES });
  encrypting.setAAD(associatedData);
  const sealed = Buffer.alloc(nonce.length + plain.length + TAG_BYTES);
  sealed.set(nonce);
  return whenReady(transform(encrypting, plain, sealed, nonce.length), () => {
    encrypting.final();
    sealed.set(encrypting.getAuthTag(), nonce.length + plain.length);
    return sealed;
  });
}

/** Passes the input through a stream cipher, yielding to the event loop. The output may be the input itself. */
function transform(
  cipher: Cipheriv | Decipheriv,
  input: Uint8Array,
  output: Uint8Array,
  start = 0,
): MaybePromise<void> {
  let offset = start;
  return forEachSharing(byteSlices(input), (slice) => {
    const part = cipher.update(slice);
    output.set(part, offset);
    offset += part.length;
    discard(part);
  });
}

/**
 * The same text gets the same nonce, as in Vault, so that it gives the same ciphertext. Associated data counts as well:
 * one nonce for two tags would give the key of the tags away.
 *
 * @param hmacKey may be wiped as soon as the call returns, even if it returns a promise
 */
function nonceOf(hmacKey: Buffer, plain: Buffer, associatedData: Buffer): MaybePromise<Uint8Array> {
  const hmac = createHmac('sha256', hmacKey);
  const suffix = associatedData.length > 0 ? createHmac('sha256', hmacKey).update(associatedData).digest() : '';
  const hashed = forEachSharing(byteSlices(plain), (slice) => hmac.update(slice));
  return whenReady(hashed, () => hmac.update(suffix).digest());
}

/** Overwrites `sealed`. @throws RequestError for what this key did not make, or with another binding */
export function unseal(
  { cipher, keyBytes }: Aead,
  key: Key,
  version: KeyVersion,
  sealed: Buffer,
  { context, associatedData }: Binding,
  offLoop: OffLoop,
): MaybePromise<Buffer> {
  const secret = key.isDerived
    ? usingThenWipe(derived(key, version, context, keyBytes), (made) => createSecretKey(made))
    : secretKeyOf(version);
  return unsealWith(cipher, secret, sealed, associatedData, offLoop);
}

/**
 * Opens what `sealWith` made.
 *
 * @param sealed may be overwritten with the plaintext
 * @throws RequestError for what another key made, or with other associated data
 */
export function unsealWith(
  cipher: Aead['cipher'],
  key: KeyObject,
  sealed: Uint8Array,
  associatedData: Uint8Array,
  offLoop: OffLoop,
): MaybePromise<Buffer> {
  checkFipsCipher(cipher);
  const bytes = nonceBytes(cipher);
  if (sealed.length < bytes) throw badRequest('invalid ciphertext length');
  const nonce = sealed.subarray(0, bytes);
  const rest = sealed.subarray(bytes);
  const decrypted =
    cipher === XCHACHA
      ? doOrHandOver(offLoop, decryptingXChaCha, rest, key, nonce, associatedData)
      : decryptInPlace(cipher, key, nonce, rest, associatedData);
  return whenReady(decrypted, (plain) => {
    if (!plain) throw badRequest('cipher: message authentication failed');
    return Buffer.from(plain.buffer, plain.byteOffset, plain.length);
  });
}

/** @returns undefined if the tag is too short or does not match */
function decryptInPlace(
  cipher: Aead['cipher'],
  key: KeyObject,
  nonce: Uint8Array,
  sealed: Uint8Array,
  associatedData: Uint8Array,
): MaybePromise<Uint8Array | undefined> {
  if (sealed.length < TAG_BYTES) return undefined;
  const text = sealed.subarray(0, -TAG_BYTES);
  const decrypting = createDecipheriv(cipher as CipherGCMTypes, key, nonce, { authTagLength: TAG_BYTES });
  decrypting.setAAD(associatedData).setAuthTag(sealed.subarray(-TAG_BYTES));
  return whenReady(transform(decrypting, text, text), () => {
    try {
      decrypting.final();
      return text;
    } catch {
      // Node throws a plain Error for a tag that does not match.
      wipe(text);
      return undefined;
    }
  });
}
