import { generateKeyPairSync } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { assert, der } from '@coffer/kernel';
import { offLoopWork } from '@coffer/sdk';
import type { Effort } from '@coffer/sdk';
import { derElements } from './der.ts';
import type { DerElement } from './der.ts';

/** Both halves as DER in base64. */
export interface Pair {
  readonly secret: string;
  readonly publicKey: string;
}

/** @param kind bits of an RSA key, the curve of an elliptic one by OpenSSL's name, or the name of another kind */
export function makePair(kind: number | string): Pair {
  const { privateKey, publicKey } = generate(kind);
  const secret = secretOf(privateKey);
  const isOnCurve = publicKey.asymmetricKeyType === 'ec';
  const spki = isOnCurve ? publicKeyIn(secret) : publicKey.export({ format: 'der', type: 'spki' });
  return { secret: secret.toString('base64'), publicKey: spki.toString('base64') };
}

/** `[1]` of an `ECPrivateKey` holds the public point (RFC 5915, section 3). */
const POINT_TAG = 0xa1;

/**
 * Returns the SubjectPublicKeyInfo of an EC key in PKCS #8, which has both its members. OpenSSL takes twice as long to
 * export it as to generate the key.
 */
function publicKeyIn(pkcs8: Uint8Array): Buffer {
  const [, algorithm, ecPrivateKey] = membersOf(pkcs8);
  assert(algorithm !== undefined && ecPrivateKey !== undefined, 'OpenSSL writes PKCS #8');
  const point = membersOf(ecPrivateKey.content).find(({ tag }) => tag === POINT_TAG);
  assert(point !== undefined, 'OpenSSL includes the public point');
  return der.sequence(algorithm.whole, point.content);
}

const membersOf = (sequence: Uint8Array): readonly DerElement[] =>
  derElements(derElements(sequence)[0]?.content ?? sequence);

function generate(kind: number | string): { publicKey: KeyObject; privateKey: KeyObject } {
  if (typeof kind === 'number') return generateKeyPairSync('rsa', { modulusLength: kind });
  if (/^(ed|ml-|slh-)/.test(kind)) return generateKeyPairSync(kind as 'ed25519');
  return generateKeyPairSync('ec', { namedCurve: kind });
}

/**
 * PKCS #8. Of ML-DSA and ML-KEM it holds the seed alone (RFC 9881, section 6; RFC 9935, section 6). OpenSSL would write
 * beside it what follows from it: 4 KB, which not all libraries read.
 */
function secretOf(key: KeyObject): Buffer {
  const whole = key.export({ format: 'der', type: 'pkcs8' });
  if (!key.asymmetricKeyType?.startsWith('ml-')) return whole;
  const [, algorithm] = membersOf(whole);
  const { priv = '' } = key.export({ format: 'jwk' }) as { readonly priv?: string };
  const seed = der.implicit(0, Buffer.from(priv, 'base64url'));
  return der.sequence(der.integer(0), algorithm?.whole ?? whole, der.octets(seed));
}

function effort(kind: number | string): Effort {
  if (typeof kind === 'number') return 'long';
  return kind === 'prime256v1' || kind === 'ed25519' ? 'instant' : 'short';
}

export const makingPair = offLoopWork(import.meta.url, makePair, effort);
