import {
  X509Certificate,
  constants,
  createDecipheriv,
  createPrivateKey,
  privateDecrypt,
  publicEncrypt,
  randomBytes,
} from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { derHeader, equalInConstantTime } from '@coffer/kernel';
import { offLoopWork } from '@coffer/sdk';
import { X509Error, isSameKey, readRequest } from '@coffer/x509';
import type { Message } from './read-message.work.ts';

export interface Decrypted {
  /** Secret, since it contains the challenge. DER as base64. */
  readonly csr: string;
  readonly challenge: string;
}

const keyOf = (secret: string): KeyObject =>
  createPrivateKey({ key: Buffer.from(secret, 'base64'), format: 'der', type: 'pkcs8' });

const modulusOf = (key: KeyObject): Buffer => Buffer.from(key.export({ format: 'jwk' }).n ?? '', 'base64url');

/**
 * Whether OpenSSL returns pseudo-random bytes for bad PKCS #1 v1.5 padding. An error would be a padding oracle, if only
 * by its timing (Bleichenbacher, Marvin).
 *
 * @param secret any RSA key, as PKCS #8 in base64
 */
export function hasImplicitRejection(secret: string): boolean {
  const key = keyOf(secret);
  const badlyPadded = publicEncrypt({ key, padding: constants.RSA_NO_PADDING }, modulusOf(key).fill(1));
  try {
    privateDecrypt({ key, padding: constants.RSA_PKCS1_PADDING }, badlyPadded);
    return true;
  } catch {
    return false;
  }
}

/** A content key of the wrong length is replaced with a random one (RFC 3218, section 2.3.2). */
function paddedPlaintext(key: KeyObject, { encryptedKey, cipher, iv, ciphertext }: Message): Buffer {
  const substitute = randomBytes(cipher.keyBytes);
  const sent = privateDecrypt({ key, padding: constants.RSA_PKCS1_PADDING }, encryptedKey);
  const decipher = createDecipheriv(cipher.openssl, sent.length === cipher.keyBytes ? sent : substitute, iv);
  return Buffer.concat([decipher.setAutoPadding(false).update(ciphertext), decipher.final()]);
}

/**
 * CBC is malleable, and anybody can sign a captured envelope again. So the CSR's own length delimits it, and the
 * padding is examined last, once the CSR's signature has shown that the rest is intact.
 *
 * @returns undefined for every failure
 */
export function decrypt(secret: string, message: Message): Decrypted | undefined {
  const { encryptedKey, cipher, isRenewal } = message;
  const key = keyOf(secret);
  const modulus = modulusOf(key);
  if (encryptedKey.length !== modulus.length || modulus.compare(encryptedKey) <= 0) return undefined;
  const signerKey = new X509Certificate(Buffer.from(message.signer, 'base64')).publicKey;
  const padded = paddedPlaintext(key, message);
  const csr = padded.subarray(0, derHeader(padded, 0, 2)?.end ?? 0);
  try {
    const { publicKey, challengePassword: challenge } = readRequest(csr);
    if (!isRenewal && !isSameKey(publicKey, signerKey)) return undefined;
    const count = cipher.blockBytes - (csr.length % cipher.blockBytes);
    const isPadded = equalInConstantTime(padded.subarray(csr.length), Buffer.alloc(count, count));
    return isPadded ? { csr: csr.toString('base64'), challenge } : undefined;
  } catch (error) {
    if (error instanceof X509Error) return undefined;
    throw error;
  }
}

export const testingImplicitRejection = offLoopWork(import.meta.url, hasImplicitRejection);
export const decrypting = offLoopWork(import.meta.url, decrypt);
