import type { KeyObject } from 'node:crypto';
import type { Effort } from './off-loop-work.ts';

/** The curve for which OpenSSL has code of its own: a signature takes 40 µs, and by a neighbour of it 700 µs. */
const QUICK_CURVE = 'prime256v1';
/** RSA checks signatures with a short exponent. Longer moduli, in bits, take more than to hand the work over. */
const QUICK_MODULUS_MAX = 4096;
/** To hash a longer text, in bytes, takes more than to hand it over: 180 ms for the longest that a request has. */
const QUICK_TEXT_MAX = 64 * 1024;

/** How long it takes to sign a text by a private key, or to check its signature by a public one. */
export function keyEffort(key: KeyObject, text: Uint8Array): Effort {
  // With short signatures it takes a second.
  if (key.type === 'private' && key.asymmetricKeyType?.startsWith('slh-dsa-')) return 'long';
  return isQuick(key) ? textEffort(text) : 'short';
}

/** How long it takes to hash a text. */
export const textEffort = (text: Uint8Array): Effort => (text.length <= QUICK_TEXT_MAX ? 'instant' : 'short');

function isQuick({ type, asymmetricKeyType: kind, asymmetricKeyDetails: details }: KeyObject): boolean {
  if (kind === 'rsa') return type === 'public' && (details?.modulusLength ?? 0) <= QUICK_MODULUS_MAX;
  return kind === 'ed25519' || details?.namedCurve === QUICK_CURVE;
}
