import { encodeJson, parseFrozen } from '@coffer/core-records';
import { signatureSemaphore } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { JWK } from 'jose';

/** What a wrapping token in this form says. */
export interface WrappingClaims {
  readonly token: string;
  /** Of the token in the wrapped answer; '' where there is none. */
  readonly wrappedAccessor: string;
  /** Where it can be unwrapped. */
  readonly apiAddress: string;
  readonly createdMs: number;
  readonly ttlSeconds: number;
}

/** The cluster's own, made when the first is signed. */
const KEY = 'core/wrapping/jwt-key';
const ALGORITHM = 'ES512';
/** The clocks of those who read it may be behind. */
const LEEWAY_SECONDS = 5;

/** A check takes milliseconds of a thread on which the storage writes: one at a time. */
const CHECKS = signatureSemaphore();

/** A token of the cluster's own form has no such beginning: it is the one of a JSON object in base64. */
export const isJwt = (text: string): boolean => text.startsWith('eyJ');

const storedKey = async (tx: Transaction): Promise<JWK | undefined> =>
  (await tx.getParsed(KEY, parseFrozen)) as JWK | undefined;

/** Puts a wrapping token into a JWT (RFC 7519) that the cluster signs, so that it says where it is good. */
export async function packToken(tx: Transaction, claims: WrappingClaims): Promise<string> {
  // Loaded by who needs it: few ask for this form.
  const { SignJWT, exportJWK, generateKeyPair, importJWK } = await import('jose');
  let key = await storedKey(tx);
  if (!key) {
    key = await exportJWK((await generateKeyPair(ALGORITHM, { extractable: true })).privateKey);
    tx.put(KEY, encodeJson(key));
  }
  const issued = Math.floor(claims.createdMs / 1000);
  return new SignJWT({ accessor: claims.wrappedAccessor, type: 'wrapping', addr: claims.apiAddress })
    .setProtectedHeader({ alg: ALGORITHM, typ: 'JWT' })
    .setJti(claims.token)
    .setIssuedAt(issued)
    .setNotBefore(issued - LEEWAY_SECONDS)
    .setExpirationTime(issued + claims.ttlSeconds)
    .sign(await importJWK(key, ALGORITHM));
}

/**
 * The token in such a JWT; undefined for one that this cluster did not sign. How long it is good, the token itself
 * knows.
 *
 * @param isThere whether there is such a token: no signature is checked for who knows none
 */
export async function unpackToken(
  tx: Transaction,
  text: string,
  isThere: (token: string) => Promise<boolean>,
): Promise<string | undefined> {
  const { compactVerify, decodeJwt, errors, importJWK } = await import('jose');
  const key = await storedKey(tx);
  if (!key) return undefined;
  const { d: _, ...publicKey } = key;
  void _;
  try {
    const { jti, type } = decodeJwt(text);
    if (type !== 'wrapping' || typeof jti !== 'string' || !(await isThere(jti))) return undefined;
    await CHECKS.run(undefined, async () =>
      compactVerify(text, await importJWK(publicKey, ALGORITHM), { algorithms: [ALGORITHM] }),
    );
    return jti;
  } catch (error) {
    if (error instanceof errors.JOSEError) return undefined;
    throw error;
  }
}
