import { createCipheriv, createDecipheriv, createHmac, createSecretKey } from 'node:crypto';
import type { CipherGCMTypes, KeyObject } from 'node:crypto';
import { xchacha20poly1305 } from '@noble/ciphers/chacha.js';
import { badRequest } from '@coffer/sdk';
import { usingThenWipe } from '@coffer/kernel';
import type { Random } from '@coffer/kernel';
import { derived } from '../keys/derive.ts';
import type { Key, KeyVersion } from '../keys/key.ts';
import { secretKeyOf } from '../keys/key-material.ts';
import type { Aead } from '../keys/key-types.ts';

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
  random: Random,
): Buffer {
  const bytes = nonceBytes(cipher);
  if (!key.isDerived) return sealWith(cipher, secretKeyOf(version), random.bytes(bytes), plain, associatedData);
  return usingThenWipe(derived(key, version, context, keyBytes + HMAC_KEY_BYTES), (made) => {
    const nonce = key.isConvergent
      ? nonceOf(made.subarray(keyBytes), plain, associatedData).subarray(0, bytes)
      : random.bytes(bytes);
    return sealWith(cipher, createSecretKey(made.subarray(0, keyBytes)), nonce, plain, associatedData);
  });
}

/** @param nonce must not repeat under this key. @returns nonce, ciphertext and tag */
export function sealWith(
  cipher: Aead['cipher'],
  key: KeyObject,
  nonce: Uint8Array,
  plain: Uint8Array,
  associatedData: Uint8Array,
): Buffer {
  if (cipher === XCHACHA) {
    const sealed = usingThenWipe(key.export(), (raw) => xchacha20poly1305(raw, nonce, associatedData).encrypt(plain));
    return Buffer.concat([nonce, sealed]);
  }
  const encrypting = createCipheriv(cipher as CipherGCMTypes, key, nonce, { authTagLength: TAG_BYTES });
  encrypting.setAAD(associatedData);
  return Buffer.concat([nonce, encrypting.update(plain), encrypting.final(), encrypting.getAuthTag()]);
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
  const secret = key.isDerived
    ? usingThenWipe(derived(key, version, context, keyBytes), (made) => createSecretKey(made))
    : secretKeyOf(version);
  return unsealWith(cipher, secret, sealed, associatedData);
}

/** Opens what `sealWith` made. @throws RequestError for what another key made, or with other associated data */
export function unsealWith(
  cipher: Aead['cipher'],
  key: KeyObject,
  sealed: Uint8Array,
  associatedData: Uint8Array,
): Buffer {
  const bytes = nonceBytes(cipher);
  if (sealed.length < bytes) throw badRequest('invalid ciphertext length');
  try {
    return decrypt(cipher, key, sealed.subarray(0, bytes), sealed.subarray(bytes), associatedData);
  } catch {
    // Both libraries throw a plain Error for a tag that is too short or does not match.
    throw badRequest('cipher: message authentication failed');
  }
}

function decrypt(
  cipher: Aead['cipher'],
  key: KeyObject,
  nonce: Uint8Array,
  sealed: Uint8Array,
  associatedData: Uint8Array,
): Buffer {
  if (cipher === XCHACHA) {
    const plain = usingThenWipe(key.export(), (raw) => xchacha20poly1305(raw, nonce, associatedData).decrypt(sealed));
    return Buffer.from(plain.buffer, plain.byteOffset, plain.length);
  }
  const decrypting = createDecipheriv(cipher as CipherGCMTypes, key, nonce, { authTagLength: TAG_BYTES });
  decrypting.setAAD(associatedData).setAuthTag(sealed.subarray(-TAG_BYTES));
  const plain = decrypting.update(sealed.subarray(0, -TAG_BYTES));
  decrypting.final();
  return plain;
}
