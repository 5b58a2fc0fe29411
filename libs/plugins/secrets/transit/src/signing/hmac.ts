import type { MaybePromise } from '@coffer/kernel';
import { badRequest, doOrHandOver } from '@coffer/sdk';
import type { OffLoop } from '@coffer/sdk';
import { HASHES } from '@coffer/byte-tools';
import { versionOf } from '../keys/key.ts';
import type { Key } from '../keys/key.ts';
import { hmacKeyOf } from '../keys/key-material.ts';
import { makingHmac } from './hmac.work.ts';

/** @param algorithm by Vault's name. @throws RequestError */
export function hashNamed(algorithm: string): string {
  const hash = algorithm === 'sha1' ? algorithm : HASHES.get(algorithm);
  if (hash === undefined) throw badRequest(`unsupported algorithm ${algorithm}`);
  return hash;
}

/** @throws RequestError */
export function checkHmacVersion(key: Key, version: number): void {
  if (version < 0) throw badRequest('key version does not exist (cannot be negative)');
  if (version > key.latestVersion)
    throw badRequest(`key version does not exist; latest key version is ${String(key.latestVersion)}`);
}

/** @param version of the key; there is none of number 0. @returns base64. @throws RequestError */
export function hmacOf(key: Key, version: number, hash: string, input: Buffer, offLoop: OffLoop): MaybePromise<string> {
  checkHmacVersion(key, version);
  const found = versionOf(key, version);
  // Old backups have none, and anybody can make the HMACs of an empty key.
  if (found.hmacKey === '') throw badRequest('no HMAC key exists for that key version');
  return doOrHandOver(offLoop, makingHmac, hash, hmacKeyOf(found), input);
}
