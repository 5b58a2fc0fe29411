import { sign } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { keyEffort, offLoopWork } from '@coffer/sdk';

/** By the algorithm's name in the signature. Ed25519 has a hash of its own. */
export const HASHES: Readonly<Record<string, string | undefined>> = {
  'ssh-rsa': 'sha1',
  'rsa-sha2-256': 'sha256',
  'rsa-sha2-512': 'sha512',
  'ecdsa-sha2-nistp256': 'sha256',
  'ecdsa-sha2-nistp384': 'sha384',
  'ecdsa-sha2-nistp521': 'sha512',
};

/** @returns both numbers of equal length for curves, the signature itself otherwise */
export function signBytes(key: KeyObject, bytes: Uint8Array, algorithm: string): Uint8Array {
  return sign(HASHES[algorithm], bytes, { key, dsaEncoding: 'ieee-p1363' });
}

export const signingBytes = offLoopWork(import.meta.url, signBytes, (...[key, bytes]) => keyEffort(key, bytes));
