import { createHmac } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { offLoopWork, textEffort } from '@coffer/sdk';

/** @param hash by OpenSSL's name. @returns base64 */
export function makeHmac(hash: string, key: KeyObject, input: Uint8Array): string {
  return createHmac(hash, key).update(input).digest('base64');
}

export const makingHmac = offLoopWork(import.meta.url, makeHmac, (_hash, _key, input) => textEffort(input));
