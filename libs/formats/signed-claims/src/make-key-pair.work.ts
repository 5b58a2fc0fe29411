import { generateKeyPairSync } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import type { JWK } from 'jose';
import { offLoopWork } from '@coffer/sdk';
import type { Effort } from '@coffer/sdk';

/** A pair without a name. */
export interface BarePair {
  readonly privateKey: JWK;
  readonly publicKey: JWK;
}

const CURVES: Readonly<Record<string, string>> = { ES256: 'P-256', ES384: 'P-384', ES512: 'P-521' };

function generate(algorithm: string): { publicKey: KeyObject; privateKey: KeyObject } {
  const namedCurve = CURVES[algorithm];
  if (namedCurve !== undefined) return generateKeyPairSync('ec', { namedCurve });
  return algorithm === 'EdDSA' ? generateKeyPairSync('ed25519') : generateKeyPairSync('rsa', { modulusLength: 2048 });
}

/** @param algorithm one of `ALGORITHMS` */
export function makeKeyPair(algorithm: string): BarePair {
  const { privateKey, publicKey } = generate(algorithm);
  return {
    privateKey: privateKey.export({ format: 'jwk' }) as JWK,
    publicKey: publicKey.export({ format: 'jwk' }) as JWK,
  };
}

/** The two that a new key begins with: a request that had one made twice would get the same one again. */
export function makeFirstPairs(algorithm: string): readonly [current: BarePair, next: BarePair] {
  return [makeKeyPair(algorithm), makeKeyPair(algorithm)];
}

const effort = (algorithm: string): Effort => (algorithm.startsWith('RS') ? 'long' : 'short');

export const makingKeyPair = offLoopWork(import.meta.url, makeKeyPair, effort);
export const makingFirstPairs = offLoopWork(import.meta.url, makeFirstPairs, effort);
