import { constants, createPublicKey, verify } from 'node:crypto';
import { onceForEach } from '@coffer/kernel';
import { KeyConfigurationError, refuseDearKey } from '@coffer/sdk';
import type { KeyAlgorithm, ProviderPublicKey, SignatureScheme, SigningHash } from '@coffer/sdk';

const CURVE_BITS: Readonly<Record<string, number>> = { prime256v1: 256, secp384r1: 384, secp521r1: 521 };
const SIZES = { rsa: [2048, 3072, 4096], ec: Object.values(CURVE_BITS) };

/** A parsed public key. `bits` is 0 for an unsupported curve. */
export const parsePublicKey = onceForEach(({ publicKey }: ProviderPublicKey) => {
  const key = createPublicKey({ key: Buffer.from(publicKey, 'base64'), format: 'der', type: 'spki' });
  const { modulusLength, namedCurve = '' } = key.asymmetricKeyDetails ?? {};
  return { key, type: key.asymmetricKeyType, bits: modulusLength ?? CURVE_BITS[namedCurve] ?? 0 };
});

/** @throws KeyConfigurationError for a key of another type or size */
export function checkAlgorithm(found: ProviderPublicKey, wanted: KeyAlgorithm): void {
  const { key, type, bits } = parsePublicKey(found);
  const sizes = wanted.bits === undefined ? SIZES[wanted.type] : [wanted.bits];
  if (type !== wanted.type || !sizes.includes(bits))
    throw new KeyConfigurationError(
      `the key is of type ${String(type)} with ${String(bits)} bits, but the settings require ` +
        `${wanted.type} with ${sizes.join(' or ')} bits`,
    );
  refuseDearKey('the public key', key);
}

/** The clouds tie a curve to the hash of its size. */
export function defaultHash(pinned: ProviderPublicKey): SigningHash {
  const { bits } = parsePublicKey(pinned);
  if (bits === 521) return 'sha512';
  return bits === 384 ? 'sha384' : 'sha256';
}

/** Verifies off the event loop. */
export function isValid(
  pinned: ProviderPublicKey,
  message: Uint8Array,
  signature: Uint8Array,
  { hash, padding }: SignatureScheme,
): Promise<boolean> {
  const { key, type } = parsePublicKey(pinned);
  const pss = { key, padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_DIGEST };
  return new Promise((resolve, reject) =>
    verify(hash, message, type === 'rsa' && padding === 'pss' ? pss : key, signature, (error, result) =>
      error ? reject(error) : resolve(result),
    ),
  );
}
