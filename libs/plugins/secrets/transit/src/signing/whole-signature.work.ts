import { sign, verify } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { keyEffort, offLoopWork } from '@coffer/sdk';

/** By a key that signs whole texts, not their hashes. */
export function signWhole(key: KeyObject, input: Uint8Array): Uint8Array {
  return sign(null, input, key);
}

export function verifyWhole(key: KeyObject, input: Uint8Array, signature: Uint8Array): boolean {
  return verify(null, input, key, signature);
}

export const signingWhole = offLoopWork(import.meta.url, signWhole, keyEffort);
export const verifyingWhole = offLoopWork(import.meta.url, verifyWhole, keyEffort);
