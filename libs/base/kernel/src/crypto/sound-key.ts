import { createECDH, createPublicKey } from 'node:crypto';
import type { KeyObject, webcrypto } from 'node:crypto';

const BEFORE_SECRET = Buffer.of(0x02, 1, 1, 0x04);

const bytesOf = (text = ''): Buffer => Buffer.from(text, 'base64url');
const numberOf = (text?: string): bigint => BigInt(`0x0${bytesOf(text).toString('hex')}`);

/**
 * Whether the numbers of a key fit each other. OpenSSL reads any numbers: such a key fails at its first use, or signs
 * what its public half does not verify. Ask `isDearKey` first.
 */
export function isSoundKey(key: KeyObject): boolean {
  const { asymmetricKeyType: type } = key;
  if (type !== 'rsa' && type !== 'ec') return true;
  try {
    return type === 'rsa' ? isSoundRsa(key.export({ format: 'jwk' })) : isSoundOnCurve(key);
  } catch {
    // A number is too long for its curve, or 0.
    return false;
  }
}

/** RFC 8017, section 3. Whether the factors are prime is not asked: that takes long. */
function isSoundRsa(jwk: webcrypto.JsonWebKey): boolean {
  const [n, e] = [numberOf(jwk.n), numberOf(jwk.e)];
  if (n % 2n === 0n || e % 2n === 0n || e < 3n || e >= n) return false;
  if (jwk.d === undefined) return true;
  const [d, p, q, qi] = [numberOf(jwk.d), numberOf(jwk.p), numberOf(jwk.q), numberOf(jwk.qi)];
  if (p < 3n || q < 3n || [d, p, q, qi].some((each) => each >= n)) return false;
  const fits = (prime: bigint, exponent: bigint): boolean =>
    d % (prime - 1n) === exponent && (e * exponent) % (prime - 1n) === 1n;
  return n % (p * q) === 0n && fits(p, numberOf(jwk.dp)) && fits(q, numberOf(jwk.dq)) && (q * qi) % p === 1n;
}

/**
 * By DER, since JWK has no name for P-224. Besides, exporting the point at infinity as a JWK leaves an error in
 * OpenSSL's queue, with which Node then rejects the next key that it reads.
 */
function isSoundOnCurve(key: KeyObject): boolean {
  const half = (key.type === 'private' ? createPublicKey(key) : key).export({ format: 'der', type: 'spki' });
  if (key.type !== 'private') return true;
  // RFC 5915: the secret follows the version, which is 1.
  const whole = key.export({ format: 'der', type: 'sec1' });
  const at = whole.indexOf(BEFORE_SECRET) + BEFORE_SECRET.length;
  const pair = createECDH(key.asymmetricKeyDetails?.namedCurve ?? '');
  pair.setPrivateKey(whole.subarray(at + 1, at + 1 + whole.readUInt8(at)));
  const points = (['uncompressed', 'compressed'] as const).map((form) => pair.getPublicKey(null, form));
  // With the head of its bit string: a short point could be the end of a long one.
  return points.some((point) => half.subarray(-point.length - 2).equals(Buffer.of(point.length + 1, 0, ...point)));
}
