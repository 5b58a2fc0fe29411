import type { KeyObject } from 'node:crypto';
import { p256, p384, p521 } from '@noble/curves/nist.js';

const CURVES: Readonly<Record<string, typeof p256>> = { prime256v1: p256, secp384r1: p384, secp521r1: p521 };

function curveOf(key: KeyObject): typeof p256 {
  const curve = CURVES[key.asymmetricKeyDetails?.namedCurve ?? ''];
  if (!curve) throw new Error('the key uses a different curve');
  return curve;
}

const formatOf = (form: 'asn1' | 'jws') => (form === 'jws' ? 'compact' : 'der');

/** ECDSA uses the leftmost bits of a hash, 521 at most (FIPS 186-5, section 6.4.1). The library limits the length. */
const leftmost = (digest: Uint8Array): Uint8Array => digest.subarray(0, 66);

/** Signs a hash that is there already: OpenSSL signs whole texts alone (RFC 6979). */
export function signHashed(key: KeyObject, digest: Uint8Array, form: 'asn1' | 'jws'): Uint8Array {
  const { d = '' } = key.export({ format: 'jwk' });
  const options = { prehash: false, lowS: false, format: formatOf(form) } as const;
  return curveOf(key).sign(leftmost(digest), Buffer.from(d, 'base64url'), options);
}

export function verifyHashed(key: KeyObject, digest: Uint8Array, signature: Uint8Array, form: 'asn1' | 'jws'): boolean {
  const { x = '', y = '' } = key.export({ format: 'jwk' });
  const point = Buffer.concat([Buffer.of(4), Buffer.from(x, 'base64url'), Buffer.from(y, 'base64url')]);
  const options = { prehash: false, lowS: false, format: formatOf(form) } as const;
  try {
    return curveOf(key).verify(signature, leftmost(digest), point, options);
  } catch {
    // It throws for a signature that cannot be read.
    return false;
  }
}
