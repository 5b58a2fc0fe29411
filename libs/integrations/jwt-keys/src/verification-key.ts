import { createPublicKey } from 'node:crypto';
import type { KeyObject, webcrypto } from 'node:crypto';
import { isDearKey, normalizePem } from '@coffer/kernel';
import { fitsKey, isSigningAlgorithm } from './algorithms.ts';
import type { SigningAlgorithm } from './algorithms.ts';

/** A public key of an issuer. */
export interface VerificationKey {
  readonly key: KeyObject;
  /** As the issuer names it; tokens say which key signed them. */
  readonly id?: string;
  /** The only algorithm that the issuer uses it with. */
  readonly algorithm?: SigningAlgorithm;
}

/** Of what follows `-----BEGIN`: keys and certificates. */
const PUBLIC_PEM = /-----BEGIN (?:(?:RSA )?PUBLIC KEY|CERTIFICATE)-----/;

/**
 * Reads a public key, or that of a certificate, in PEM.
 *
 * @throws Error for anything else, private keys included: they do not belong into a configuration that can be read
 */
export function publicKeyOf(pem: string): VerificationKey {
  try {
    if (PUBLIC_PEM.test(pem)) return { key: createPublicKey(normalizePem(pem)) };
  } catch (error) {
    throw new Error(NO_KEY, { cause: error });
  }
  throw new Error(NO_KEY);
}

const NO_KEY = 'data does not contain any valid public keys';

/**
 * The usable keys of a key set (RFC 7517). Keys for other ends, of other types, broken and dear ones are left out: an
 * issuer may have some beside those that it signs with.
 *
 * @returns undefined for what is no key set
 */
export function keysOfSet({ keys }: Readonly<Record<string, unknown>>): readonly VerificationKey[] | undefined {
  if (!Array.isArray(keys)) return undefined;
  return keys.slice(0, KEYS_MAX).flatMap((each: unknown) => {
    const key = keyOf(each);
    return key ? [key] : [];
  });
}

/** `jwt-svid` is the word of SPIFFE for keys of its tokens (SPIFFE Trust Domain and Bundle, section 4.2.2). */
const SIGNING_USES: ReadonlySet<unknown> = new Set(['sig', 'jwt-svid']);

/** Of one set: more would each be tried for a token without a `kid`. */
export const KEYS_MAX = 100;

function keyOf(jwk: unknown): VerificationKey | undefined {
  if (typeof jwk !== 'object' || jwk === null) return undefined;
  const given = jwk as webcrypto.JsonWebKey & { readonly kid?: unknown };
  const { kid, alg, use, key_ops: uses } = given;
  if (use !== undefined && !SIGNING_USES.has(use)) return undefined;
  if (Array.isArray(uses) && !uses.includes('verify')) return undefined;
  if (alg !== undefined && !isSigningAlgorithm(alg)) return undefined;
  const key = imported(given);
  if (!key || isDearKey(key) || (alg !== undefined && !fitsKey(alg, key))) return undefined;
  return { key, ...(typeof kid === 'string' ? { id: kid } : {}), ...(alg === undefined ? {} : { algorithm: alg }) };
}

function imported(jwk: webcrypto.JsonWebKey): KeyObject | undefined {
  try {
    return createPublicKey({ key: jwk, format: 'jwk' });
  } catch {
    // Of a type that Node does not know, or broken: the set may have others.
    return undefined;
  }
}
