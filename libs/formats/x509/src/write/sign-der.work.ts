import { constants, sign } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { keyEffort, offLoopWork } from '@coffer/sdk';

/** @param hash null for keys that sign whole texts */
export function signDer(secret: KeyObject, hash: string | null, isPss: boolean, content: Uint8Array): Uint8Array {
  // Node takes twice the time where it gets options.
  if (!isPss) return sign(hash, content, secret);
  const padding = { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_DIGEST };
  return sign(hash, content, { key: secret, ...padding });
}

export const signingDer = offLoopWork(import.meta.url, signDer, (secret, _hash, _isPss, content) =>
  keyEffort(secret, content),
);
