import { createLocalJWKSet, errors, jwtVerify } from 'jose';
import type { JWK, JWTPayload } from 'jose';

/** The keys of a trust domain (SPIFFE Trust Domain and Bundle, section 4). */
export interface TokenBundle {
  readonly keys: readonly JWK[];
  /** In seconds. */
  readonly spiffe_refresh_hint?: number;
}

/** What a token of a workload says, or why it is not good. */
export async function tokenClaims(
  token: string,
  audience: string,
  { keys }: TokenBundle,
  nowMs: number,
): Promise<JWTPayload | string> {
  // The library knows no other use than `sig`.
  const known = createLocalJWKSet({ keys: keys.map((key) => ({ ...key, use: 'sig' })) });
  try {
    return (await jwtVerify(token, known, { audience, requiredClaims: ['exp'], currentDate: new Date(nowMs) })).payload;
  } catch (error) {
    if (error instanceof errors.JOSEError) return error.message;
    throw error;
  }
}
