import type { CryptoKey, JWK, JWTPayload, JWTVerifyOptions } from 'jose';
import type { BarePair } from './make-key-pair.work.ts';

/** A pair of keys. Its id is `kid` of both. */
export interface KeyPair {
  readonly privateKey: JWK;
  readonly publicKey: JWK;
}

/** Pairs that take turns. */
export interface SigningKeys {
  readonly algorithm: string;
  readonly rotationPeriodSeconds: number;
  /** How long tokens can still be verified after their pair has had its turn. */
  readonly verificationTtlSeconds: number;
  readonly current: KeyPair;
  /** Shown before its turn, so that nobody meets a token signed by a key that is not known yet. */
  readonly next: KeyPair;
  readonly former: readonly { readonly publicKey: JWK; readonly untilMs: number }[];
  readonly nextRotationMs: number;
}

/** What Vault says of claims; clients may look for it. */
const CLAIMS = 'error validating claims: go-jose/go-jose/jwt: validation failed, ';

export const ALGORITHMS = ['RS256', 'RS384', 'RS512', 'ES256', 'ES384', 'ES512', 'EdDSA'];

/** Loaded by who needs it: few nodes sign for applications, and all start. */
const library = () => import('jose');

/** Keys that were imported, by the record that holds them. */
const imported = new WeakMap<JWK, Promise<CryptoKey | Uint8Array>>();

export function namedPair({ privateKey, publicKey }: BarePair, algorithm: string, id: string): KeyPair {
  const named = { kid: id, alg: algorithm, use: 'sig' };
  return { privateKey: { ...privateKey, ...named }, publicKey: { ...publicKey, ...named } };
}

/**
 * Gives the next pair its turn, and what the last one signed some time.
 *
 * @param trustedMs former keys that have expired by this time are dropped
 */
export function rotated<K extends SigningKeys>(
  key: K,
  next: KeyPair,
  nowMs: number,
  verificationTtlSeconds: number,
  trustedMs: number,
): K {
  const former = { publicKey: key.current.publicKey, untilMs: nowMs + verificationTtlSeconds * 1000 };
  return {
    ...key,
    current: key.next,
    next,
    former: [...key.former.filter(({ untilMs }) => untilMs > trustedMs), former],
    nextRotationMs: nowMs + key.rotationPeriodSeconds * 1000,
  };
}

/** For a restore: the settings of a snapshot's key, with the pairs that are in use now. */
export function withPairsOf<K extends SigningKeys>(saved: K, present: SigningKeys, nowMs: number): K {
  const { algorithm, current, next, former } = present;
  if (current.publicKey.kid === saved.current.publicKey.kid) return saved;
  const nextRotationMs = Math.min(present.nextRotationMs, nowMs + saved.rotationPeriodSeconds * 1000);
  return { ...saved, algorithm, current, next, former, nextRotationMs };
}

/** A rotation that is more than a period away was scheduled before the clock was set back. */
export const isRotationDue = ({ nextRotationMs, rotationPeriodSeconds }: SigningKeys, nowMs: number): boolean =>
  nextRotationMs <= nowMs || nextRotationMs > nowMs + rotationPeriodSeconds * 1000;

/** All that may have signed a token that is still good, or will sign the next ones. */
export function publicKeys(key: SigningKeys, nowMs: number): readonly JWK[] {
  const former = key.former.filter(({ untilMs }) => untilMs > nowMs).map(({ publicKey }) => publicKey);
  return [key.current.publicKey, key.next.publicKey, ...former];
}

/** A token with these claims (JWS in its compact form, RFC 7515). */
export async function signClaims(
  { algorithm, current: { privateKey } }: SigningKeys,
  claims: Readonly<Record<string, unknown>>,
  typ?: string,
): Promise<string> {
  const { CompactSign, importJWK } = await library();
  let key = imported.get(privateKey);
  if (!key) imported.set(privateKey, (key = importJWK({ ...privateKey }, algorithm)));
  const { kid = '' } = privateKey;
  return new CompactSign(new TextEncoder().encode(JSON.stringify(claims)))
    .setProtectedHeader({ alg: algorithm, kid, ...(typ === undefined ? {} : { typ }) })
    .sign(await key);
}

/**
 * What a token says that one of the keys has signed.
 *
 * @param wants what its claims must be, besides good at that time
 * @param refuse makes the error for a token that is no good
 * @throws what `refuse` makes; other failures as they are
 */
export async function verifiedClaims(
  token: string,
  keys: readonly JWK[],
  nowMs: number,
  wants: Pick<JWTVerifyOptions, 'issuer' | 'audience' | 'typ'>,
  refuse: (reason: string) => Error,
): Promise<JWTPayload> {
  const { createLocalJWKSet, errors, jwtVerify } = await library();
  try {
    // The library may write into what it gets.
    const set = createLocalJWKSet({ keys: keys.map((key) => ({ ...key })) });
    return (await jwtVerify(token, set, { ...wants, algorithms: ALGORITHMS, currentDate: new Date(nowMs) })).payload;
  } catch (error) {
    if (error instanceof errors.JWTExpired) throw refuse(`${CLAIMS}token is expired (exp)`);
    if (error instanceof errors.JWTClaimValidationFailed) {
      const name = { aud: 'audience', iss: 'issuer' }[error.claim] ?? error.claim;
      throw refuse(`${CLAIMS}invalid ${name} claim (${error.claim})`);
    }
    throw error instanceof errors.JOSEError ? refuse('unable to validate the token signature') : error;
  }
}
