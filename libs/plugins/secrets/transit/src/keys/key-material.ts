import { createPrivateKey, createPublicKey, createSecretKey } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { onceForEach, usingThenWipe } from '@coffer/kernel';
import type { KeyVersion } from './key.ts';

// Keys are cached as KeyObjects: parsing one takes longer than using it, and OpenSSL wipes it when it is collected.

const importSecretKey = (base64: string): KeyObject =>
  usingThenWipe(Buffer.from(base64, 'base64'), (raw) => createSecretKey(raw));

const importPrivateKey = (der: Buffer): KeyObject =>
  usingThenWipe(der, (key) => createPrivateKey({ key, format: 'der', type: 'pkcs8' }));

/** Of a key that is no pair. */
export const secretKeyOf = onceForEach(({ secret }: KeyVersion) => importSecretKey(secret));

export const hmacKeyOf = onceForEach(({ hmacKey }: KeyVersion) => importSecretKey(hmacKey));

export const privateKeyOf = onceForEach(({ secret }: KeyVersion) => importPrivateKey(Buffer.from(secret, 'base64')));

export const publicKeyOf = onceForEach(({ publicKey }: KeyVersion) =>
  createPublicKey({ key: Buffer.from(publicKey, 'base64'), format: 'der', type: 'spki' }),
);

const ED25519_BYTES = 32;

/** The seed and the public half, as they end either form of a stored Ed25519 key (RFC 8410). */
export const ed25519Parts = ({ secret, publicKey }: Pick<KeyVersion, 'secret' | 'publicKey'>) => ({
  seed: Buffer.from(secret, 'base64').subarray(-ED25519_BYTES),
  point: Buffer.from(publicKey, 'base64').subarray(-ED25519_BYTES),
});

/** What stands before the seed of an Ed25519 key in PKCS #8 (RFC 8410, section 7). */
const ED25519_PKCS8 = Buffer.from('302e020100300506032b657004220420', 'hex');

/** A pair from its seed. */
export function ed25519From(seed: Uint8Array): { readonly privateKey: KeyObject; readonly publicKey: KeyObject } {
  const privateKey = importPrivateKey(Buffer.concat([ED25519_PKCS8, seed]));
  return { privateKey, publicKey: createPublicKey(privateKey) };
}
