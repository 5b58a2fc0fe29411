import { createHash } from 'node:crypto';
import { isFipsMode, rejectInFipsMode } from '@coffer/sdk';
import type { Aead, KeyType } from './keys/key-types.ts';
import type { SignatureOptions } from './signing/signature-options.ts';

/** @throws RequestError in FIPS mode, for ciphers other than AES */
export function checkFipsCipher(cipher: Aead['cipher']): void {
  if (!cipher.startsWith('aes-')) rejectInFipsMode(`key type ${cipher}`, 'use aes256-gcm96');
}

/** @throws RequestError in FIPS mode, for signatures that the provider disallows or would not compute itself */
export function checkFipsSignature({ rsaBits, curve }: KeyType, options: SignatureOptions): void {
  if (!isFipsMode() || !(rsaBits || curve)) return;
  const { hash, isHashed, padding, saltLength } = options;
  if (hash === 'sha1') rejectInFipsMode('hash_algorithm sha1', 'use sha2-256');
  if (rsaBits && padding !== 'pss') return;
  if (isHashed) rejectInFipsMode(`prehashed ${curve ? 'ECDSA' : 'RSA-PSS'}`, 'send the whole message');
  if (rsaBits && typeof saltLength === 'number' && saltLength > createHash(hash).digest().length)
    rejectInFipsMode('a salt_length above the hash length', 'use auto or hash');
}

/** Call it for an invalid signature: OpenSSL reports a salt that the provider disallows just as a mismatch. */
export function warnOfFipsSalt({ rsaBits }: KeyType, padding: string, warn: (text: string) => void): void {
  if (isFipsMode() && rsaBits && padding !== 'pkcs1v15')
    warn('in FIPS mode, a genuine PSS signature may be reported as invalid if its salt is longer than the hash');
}
