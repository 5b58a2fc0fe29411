import type { KeyObject } from 'node:crypto';

/** RSA keys whose exponent is as long as their modulus: OpenSSL takes that up to 3,072 bits. */
const DEAREST_KEY_MS = 10;
const DEAREST_KEY_BITS = 3072;
/** The curves that people use, as OpenSSL names them. Others take up to four times as long, and nobody needs them. */
const USUAL_CURVES: ReadonlySet<string | undefined> = new Set([
  'prime256v1',
  'secp224r1',
  'secp256k1',
  'secp384r1',
  'secp521r1',
  'brainpoolP256r1',
  'brainpoolP384r1',
  'brainpoolP512r1',
]);
/** Any other key, about. */
const USUAL_KEY_MS = 0.5;
/** RSA with 8,192 bits and the usual exponent takes less than half of it. */
const DEAR_MS = 1;

/** The time that one check of a signature with a public key takes, in milliseconds, roughly and rather too much. */
function checkingKeyMs(key: KeyObject): number {
  const { modulusLength, publicExponent, divisorLength, namedCurve } = key.asymmetricKeyDetails ?? {};
  const exponentBits = publicExponent?.toString(2).length ?? divisorLength;
  if (modulusLength !== undefined && exponentBits !== undefined)
    return (DEAREST_KEY_MS * (modulusLength / DEAREST_KEY_BITS) ** 2 * exponentBits) / DEAREST_KEY_BITS;
  // Curves of somebody's own making have no name.
  return key.asymmetricKeyType === 'ec' && !USUAL_CURVES.has(namedCurve) ? DEAREST_KEY_MS : USUAL_KEY_MS;
}

/**
 * Whether a key was made to take long: some tens of them stop a node. Their owner signs with them for next to nothing.
 * No key of others is computed with before this was asked.
 */
export const isDearKey = (key: KeyObject): boolean => checkingKeyMs(key) > DEAR_MS;
