import { hash } from 'node:crypto';
import { BoundedCache } from '@coffer/kernel';
import type { VerificationKey } from './verification-key.ts';
import type { VerifiedToken } from './verify-jwt.ts';

/** Of the tokens that one set of keys has signed, in characters. */
const REMEMBERED_MAX = 4 * 1024 * 1024;

/**
 * Tokens whose signature was found right, by their hashes. Pods and agents show theirs again and again, and to check a
 * signature is what a login costs most here. They are forgotten with the keys: a set that is fetched anew is another.
 */
const BY_KEYS = new WeakMap<readonly VerificationKey[], BoundedCache<string, VerifiedToken>>();

/** @returns undefined for a token that these keys have not been seen to sign */
export function recallToken(keys: readonly VerificationKey[], token: string): VerifiedToken | undefined {
  return BY_KEYS.get(keys)?.get(nameOf(token));
}

export function rememberToken(keys: readonly VerificationKey[], token: string, verified: VerifiedToken): void {
  let remembered = BY_KEYS.get(keys);
  if (!remembered) {
    remembered = new BoundedCache(REMEMBERED_MAX, ({ length }) => length);
    BY_KEYS.set(keys, remembered);
  }
  remembered.set(nameOf(token), verified);
}

/** The token itself stays out of the memory: it is as good as a password. */
const nameOf = (token: string): string => hash('sha256', token, 'base64');
