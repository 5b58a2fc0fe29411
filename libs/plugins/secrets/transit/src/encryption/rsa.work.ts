import { constants, createPrivateKey, privateDecrypt } from 'node:crypto';
import { offLoopWork } from '@coffer/sdk';

/**
 * @param secret PKCS #8 in base64
 * @returns undefined for what was not encrypted for this key
 */
export function decryptOaep(secret: string, oaepHash: string, text: Uint8Array): Uint8Array | undefined {
  const key = createPrivateKey({ key: Buffer.from(secret, 'base64'), format: 'der', type: 'pkcs8' });
  try {
    return privateDecrypt({ key, padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash }, text);
  } catch {
    // OpenSSL says no more, on purpose.
    return undefined;
  }
}

/**
 * OpenSSL rejects bad PKCS #1 v1.5 padding implicitly: it returns pseudo-random bytes, so that it is no
 * padding oracle (Bleichenbacher, Marvin). So OAEP, whose padding can be verified, is tried first: 0.3 encrypted with
 * it whatever `padding_scheme` said.
 *
 * @param secret PKCS #8 in base64
 * @returns undefined for a ciphertext that does not fit the modulus
 */
export function decryptPkcs1(secret: string, text: Uint8Array): Uint8Array | undefined {
  const key = createPrivateKey({ key: Buffer.from(secret, 'base64'), format: 'der', type: 'pkcs8' });
  if (text.length * 8 !== key.asymmetricKeyDetails?.modulusLength) return undefined;
  const plain = decryptOaep(secret, 'sha256', text);
  if (plain) return plain;
  try {
    return privateDecrypt({ key, padding: constants.RSA_PKCS1_PADDING }, text);
  } catch (error) {
    if ((error as { readonly code?: unknown }).code === 'ERR_OSSL_RSA_DATA_TOO_LARGE_FOR_MODULUS') return undefined;
    throw error;
  }
}

export const decryptingPkcs1 = offLoopWork(import.meta.url, decryptPkcs1);
export const decryptingOaep = offLoopWork(import.meta.url, decryptOaep);
