import { generateKeyPairSync } from 'node:crypto';
import type { KeyObject, KeyPairKeyObjectResult } from 'node:crypto';
import { der } from '@coffer/kernel';
import { offLoopWork } from '@coffer/sdk';
import type { Effort } from '@coffer/sdk';
import { derElements } from './der.ts';

/** Both halves as DER in base64. */
export interface Pair {
  readonly secret: string;
  readonly publicKey: string;
}

/** @param kind bits of an RSA key, the curve of an elliptic one by OpenSSL's name, or the name of another kind */
export function makePair(kind: number | string): Pair {
  const { privateKey, publicKey } = generate(kind);
  return {
    secret: secretOf(privateKey).toString('base64'),
    publicKey: publicKey.export({ format: 'der', type: 'spki' }).toString('base64'),
  };
}

function generate(kind: number | string): KeyPairKeyObjectResult {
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
  const [, algorithm] = derElements(derElements(whole)[0]?.content ?? whole);
  const { priv = '' } = key.export({ format: 'jwk' }) as { readonly priv?: string };
  const seed = der.implicit(0, Buffer.from(priv, 'base64url'));
  return der.sequence(der.integer(0), algorithm?.whole ?? whole, der.octets(seed));
}

function effort(kind: number | string): Effort {
  if (typeof kind === 'number') return 'long';
  return kind === 'prime256v1' || kind === 'ed25519' ? 'instant' : 'short';
}

export const makingPair = offLoopWork(import.meta.url, makePair, effort);
