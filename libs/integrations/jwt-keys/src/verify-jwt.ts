import type { KeyObject } from 'node:crypto';
import type * as Jose from 'jose';
import { decodeUtf8Lossy, loadOnce, parseExactJson } from '@coffer/kernel';
import { signatureSemaphore } from '@coffer/sdk';
import type { Asker, Semaphore } from '@coffer/sdk';
import { SIGNING_ALGORITHMS, fitsKey, isSigningAlgorithm } from './algorithms.ts';
import type { SigningAlgorithm } from './algorithms.ts';
import { InvalidJwt } from './invalid-jwt.ts';
import type { KeySource } from './key-source.ts';
import { KEYS_MAX } from './verification-key.ts';
import type { VerificationKey } from './verification-key.ts';
import { recallToken, rememberToken } from './verified-tokens.ts';

/** What a token says. Numbers that JavaScript cannot hold are `RawJson`. */
export type Claims = Readonly<Record<string, unknown>>;

/** In characters: about 2,000 groups as DNs. Unauthenticated clients have tokens hashed before they are rejected. */
export const JWT_LENGTH_MAX = 256 * 1024;

/** Loaded with the first token: it has fifty files, and most nodes see no JWT. */
const jose = loadOnce((): Promise<typeof Jose> => import('jose'));

/**
 * Checks who signed a token (JWS in the compact form, RFC 7515), and reads it. Nothing else of it is checked:
 * `checkClaims` does that.
 *
 * @param allowed the algorithms that the operator trusts; all that are safe if left out or empty
 * @param asker who sent it: tokens that several keys may have signed wait for a turn
 * @throws InvalidJwt; RequestError `outside-failed` where the keys cannot be had, and as `overloaded`
 */
export async function verifyJwt(
  token: string,
  source: KeySource,
  allowed: readonly SigningAlgorithm[] = [],
  asker?: Asker,
): Promise<Claims> {
  return (await verifiedToken(token, source, allowed, asker)).claims;
}

/** As `verifyJwt`, but also tells how the token was signed. */
export async function verifiedToken(
  token: string,
  source: KeySource,
  allowed: readonly SigningAlgorithm[] = [],
  asker?: Asker,
): Promise<VerifiedToken> {
  if (token.length > JWT_LENGTH_MAX)
    throw new InvalidJwt(
      `error verifying token signature: the token has more than ${String(JWT_LENGTH_MAX)} characters`,
    );
  const keys = await source.keys();
  const verified = recallToken(keys, token) ?? (await verifiedBy(token, keys, source, asker));
  if (allowed.length > 0 && !allowed.includes(verified.algorithm))
    throw new InvalidJwt('invalid algorithm (alg) header parameter: token signed with unexpected algorithm');
  return verified;
}

/** A token that one of the known keys has signed. */
export interface VerifiedToken {
  readonly algorithm: SigningAlgorithm;
  readonly key: KeyObject;
  readonly claims: Claims;
  /** Of the token, in characters. */
  readonly length: number;
}

/** @throws InvalidJwt */
async function verifiedBy(
  token: string,
  known: readonly VerificationKey[],
  source: KeySource,
  asker: Asker | undefined,
): Promise<VerifiedToken> {
  const header = await headerOf(token);
  const { algorithm } = header;
  if (!isSigningAlgorithm(algorithm)) throw new InvalidJwt(UNKNOWN_KEY);
  let keys: readonly VerificationKey[] | undefined = known;
  let signed = await payloadBy(token, { ...header, algorithm }, keys, asker);
  if (!signed) {
    keys = await source.newerKeys();
    signed = keys && (await payloadBy(token, { ...header, algorithm }, keys, asker));
  }
  if (!signed || !keys) throw new InvalidJwt(UNKNOWN_KEY);
  const verified = { algorithm, key: signed.key, claims: claimsOf(signed.payload), length: token.length };
  rememberToken(keys, token, verified);
  return verified;
}

const UNKNOWN_KEY = 'error verifying token signature: no known key successfully validated the token signature';

interface SignedPayload {
  readonly payload: Uint8Array;
  readonly key: KeyObject;
}

interface Header {
  readonly algorithm: unknown;
  readonly keyId: unknown;
}

/** @throws InvalidJwt */
async function headerOf(token: string): Promise<Header> {
  if (token.split('.').length !== 3)
    throw new InvalidJwt('error verifying token signature: compact JWS format must have three parts');
  const { alg, kid, crit } = await decodedHeader(token);
  // An extension changes what the token means, and a JWT may have none that jose knows (RFC 7797, section 7).
  if (crit !== undefined)
    throw new InvalidJwt('error verifying token signature: the header of the token has unknown extensions (crit)');
  return { algorithm: alg, keyId: kid };
}

async function decodedHeader(token: string): Promise<Jose.ProtectedHeaderParameters> {
  const { decodeProtectedHeader } = await jose();
  try {
    return decodeProtectedHeader(token);
  } catch (error) {
    throw new InvalidJwt('error verifying token signature: the header of the token cannot be read', { cause: error });
  }
}

/**
 * Tokens that several keys may have signed, by the keys. They are tried on the threads on which the storage writes: so
 * one token of an issuer is tried at a time.
 */
const TRIALS = new WeakMap<readonly VerificationKey[], Semaphore>();

/** @returns undefined where none of the keys signed it */
async function payloadBy(
  token: string,
  { algorithm, keyId }: Header & { readonly algorithm: SigningAlgorithm },
  keys: readonly VerificationKey[],
  asker: Asker | undefined,
): Promise<SignedPayload | undefined> {
  // A token or a key without a name may belong to any other.
  const fitting = keys.filter(
    ({ key, id, algorithm: only }) =>
      (keyId === undefined || id === undefined || keyId === id) &&
      (only === undefined || only === algorithm) &&
      fitsKey(algorithm, key),
  );
  if (fitting.length < 2) return signedPayload(token, fitting);
  const semaphore = TRIALS.get(keys) ?? signatureSemaphore();
  TRIALS.set(keys, semaphore);
  return semaphore.run(asker, () => signedPayload(token, fitting.slice(0, KEYS_MAX)));
}

async function signedPayload(token: string, keys: readonly VerificationKey[]): Promise<SignedPayload | undefined> {
  const { compactVerify, errors } = await jose();
  for (const { key } of keys) {
    try {
      const { payload } = await compactVerify(token, key, { algorithms: [...SIGNING_ALGORITHMS] });
      return { payload, key };
    } catch (error) {
      if (!(error instanceof errors.JOSEError)) throw error;
      // Another key may have signed it.
    }
  }
  return undefined;
}

/** @throws InvalidJwt */
function claimsOf(payload: Uint8Array): Claims {
  const claims = objectIn(decodeUtf8Lossy(payload));
  if (!claims) throw new InvalidJwt('the payload of the token is not a JSON object');
  return claims;
}

function objectIn(text: string): Claims | undefined {
  try {
    const value = parseExactJson(text);
    return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Claims) : undefined;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
