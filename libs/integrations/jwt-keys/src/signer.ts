import { hash } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { badRequest } from '@coffer/sdk';
import type { KeySource } from './key-source.ts';
import type { VerifiedToken } from './verify-jwt.ts';

/** The key that signed the JWT of a login, as its token keeps it for renewals. */
export interface Signer extends Pick<VerifiedToken, 'algorithm'> {
  readonly fingerprint: string;
  /** The places that the keys were fetched from. Empty if an operator wrote them down. */
  readonly urls: readonly string[];
}

const fingerprints = new WeakMap<KeyObject, string>();

/** Identifies a public key, however it was written. */
export function fingerprintOf(key: KeyObject): string {
  const fingerprint = fingerprints.get(key) ?? hash('sha256', key.export({ type: 'spki', format: 'der' }), 'base64url');
  fingerprints.set(key, fingerprint);
  return fingerprint;
}

export function signerOf({ key, algorithm }: VerifiedToken, urls: readonly string[]): Signer {
  return { fingerprint: fingerprintOf(key), algorithm, urls };
}

/**
 * Checks that the configuration still trusts a signer. An issuer that rotates the keys at its URL withdraws nothing,
 * but an operator who removes a key or a URL does, unless the key is also among those that remain.
 *
 * @param urls the places that `source` fetches from
 * @returns the signer to keep, with the places that have its key by now
 * @throws RequestError `bad-request`; `outside-failed` if the keys are needed, and cannot be fetched
 */
export async function trustedSigner(signer: Signer, urls: readonly string[], source: KeySource): Promise<Signer> {
  if (signer.urls.length > 0 && signer.urls.every((url) => urls.includes(url))) return signer;
  const keys = await source.keys();
  if (keys.some(({ key }) => fingerprintOf(key) === signer.fingerprint)) return { ...signer, urls };
  throw badRequest("the key that signed the login's JWT is no longer configured: log in again");
}
