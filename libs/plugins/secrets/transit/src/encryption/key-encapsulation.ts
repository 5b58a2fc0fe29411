import { createSecretKey, decapsulate, encapsulate } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { usingThenWipe } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { OffLoop } from '@coffer/sdk';
import { sealWith, unsealWith } from './aead.ts';
import type { NonceSource } from './nonce-source.ts';

const CIPHER = 'aes-256-gcm';
const NONCE_BYTES = 12;
/** Of the key in its ciphertext, by OpenSSL's names (FIPS 203, table 3). */
const ENCAPSULATED_BYTES: Readonly<Record<string, number>> = {
  'ml-kem-512': 768,
  'ml-kem-768': 1088,
  'ml-kem-1024': 1568,
};

const aesKey = (sharedKey: Buffer): KeyObject => usingThenWipe(sharedKey, (raw) => createSecretKey(raw));

/**
 * Encrypts a text of any length for an ML-KEM key: its public half gives a new AES key, which the private half finds
 * again.
 *
 * @returns the encapsulated AES key, then nonce, ciphertext and tag of AES-256-GCM
 */
export async function sealFor(
  publicKey: KeyObject,
  plain: Uint8Array,
  associatedData: Uint8Array,
  nonces: NonceSource,
  offLoop: OffLoop,
): Promise<Buffer> {
  const { sharedKey, ciphertext } = encapsulate(publicKey);
  const nonce = nonces.bytes(NONCE_BYTES);
  return Buffer.concat([ciphertext, await sealWith(CIPHER, aesKey(sharedKey), nonce, plain, associatedData, offLoop)]);
}

/** @throws RequestError for what was not encrypted for this key */
export async function unsealBy(
  privateKey: KeyObject,
  sealed: Uint8Array,
  associatedData: Uint8Array,
  offLoop: OffLoop,
): Promise<Buffer> {
  const bytes = ENCAPSULATED_BYTES[privateKey.asymmetricKeyType ?? ''] ?? 0;
  if (sealed.length < bytes) throw badRequest('invalid ciphertext length');
  return unsealWith(
    CIPHER,
    aesKey(decapsulate(privateKey, sealed.subarray(0, bytes))),
    sealed.subarray(bytes),
    associatedData,
    offLoop,
  );
}
