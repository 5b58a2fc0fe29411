import { badRequest } from '@coffer/sdk';
import type { Key } from './keys/key.ts';

/** Ciphertexts, signatures and HMACs say which version of the key made them: `vault:v2:…`. */
export const versionedText = (version: number, text: string): string => `vault:v${String(version)}:${text}`;

/**
 * Reads the version, and judges whether the key still answers for it.
 *
 * @param what `ciphertext`, or `signature`, `HMAC`
 * @throws RequestError
 */
export function readVersioned(
  key: Pick<Key, 'latestVersion' | 'minDecryptionVersion'>,
  text: string,
  what: 'ciphertext' | 'signature' | 'HMAC',
): { readonly version: number; readonly text: string } {
  const isHmac = what === 'HMAC';
  if (!text.startsWith('vault:v')) throw badRequest(`invalid ${what}${isHmac ? ' to verify' : ''}: no prefix`);
  const colon = text.indexOf(':', 'vault:v'.length);
  if (colon === -1) throw badRequest(`invalid ${what}: wrong number of fields`);
  const number = text.slice('vault:v'.length, colon);
  if (!/^\d{1,9}$/.test(number)) throw badRequest(`invalid ${what}: version number could not be decoded`);
  // The oldest texts have version 0, which is 1 now.
  const version = Number(number) || 1;
  if (version > key.latestVersion) throw badRequest(`invalid ${what}: version is too new`);
  if (version < key.minDecryptionVersion)
    throw badRequest(
      isHmac
        ? 'cannot verify HMAC: version is too old (disallowed by policy)'
        : 'ciphertext or signature version is disallowed by policy (too old)',
    );
  return { version, text: text.slice(colon + 1) };
}
