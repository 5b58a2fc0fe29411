import { isRawJson } from '@coffer/kernel';
import { InvalidJwt } from './invalid-jwt.ts';
import type { Claims } from './verify-jwt.ts';

/** What a token has to say. Left out or empty: anything will do. */
export interface ExpectedClaims {
  readonly issuer?: string;
  readonly subject?: string;
  /** One of them is enough. */
  readonly audiences?: readonly string[];
  /** For how long a token without `exp` is good. Of all leeways: in seconds, 0 for the default, below 0 for none. */
  readonly expirationLeewaySeconds?: number;
  /** From how long before its end a token with `exp` alone is good. */
  readonly notBeforeLeewaySeconds?: number;
  /** How far the clocks of issuer and server may differ. */
  readonly clockSkewLeewaySeconds?: number;
}

const LEEWAY_SECONDS = 150;
const CLOCK_SKEW_SECONDS = 60;

/**
 * Checks whom a token is from and for, and when it is good: the registered claims (RFC 7519, section 4.1), by Vault's
 * rules for tokens that lack one of the times.
 *
 * @param nowMs wall-clock milliseconds
 * @throws InvalidJwt
 */
export function checkClaims(claims: Claims, expected: ExpectedClaims, nowMs: number): void {
  checkParties(claims, expected);
  checkTimes(claims, expected, nowMs / 1000);
}

/** As `checkClaims`, without the times: only issuer, subject and audience. @throws InvalidJwt */
export function checkParties(claims: Claims, { issuer, subject, audiences = [] }: ExpectedClaims): void {
  if (issuer && claims.iss !== issuer) throw new InvalidJwt('invalid issuer (iss) claim');
  if (subject && claims.sub !== subject) throw new InvalidJwt('invalid subject (sub) claim');
  if (audiences.length > 0 && !audiencesOf(claims).some((audience) => audiences.includes(audience)))
    throw new InvalidJwt('invalid audience (aud) claim: audience claim does not match any expected audience');
}

/** The audience of a token: one text or several. */
export function audiencesOf({ aud }: Claims): readonly string[] {
  return (Array.isArray(aud) ? aud : [aud]).filter((each) => typeof each === 'string');
}

function checkTimes(claims: Claims, expected: ExpectedClaims, now: number): void {
  const issued = secondsOf(claims, 'iat');
  const sentExpiry = secondsOf(claims, 'exp');
  const sentStart = secondsOf(claims, 'nbf');
  if (!issued && !sentExpiry && !sentStart)
    throw new InvalidJwt('no issued at (iat), not before (nbf), or expiration time (exp) claims in token');
  const expiry = sentExpiry || Math.max(issued, sentStart) + leewayOf(expected.expirationLeewaySeconds, LEEWAY_SECONDS);
  const start = sentStart || issued || expiry - leewayOf(expected.notBeforeLeewaySeconds, LEEWAY_SECONDS);
  const skew = leewayOf(expected.clockSkewLeewaySeconds, CLOCK_SKEW_SECONDS);
  if (now + skew < start) throw new InvalidJwt('invalid not before (nbf) claim: token not yet valid');
  if (now - skew > expiry) throw new InvalidJwt('invalid expiration time (exp) claim: token is expired');
  if (now + skew < issued) throw new InvalidJwt('invalid issued at (iat) claim: token issued in the future');
}

const leewayOf = (seconds = 0, otherwise: number): number => (seconds === 0 ? otherwise : Math.max(seconds, 0));

/** @returns 0 where it is missing. @throws InvalidJwt for what is no number: taken for missing, it would never end */
function secondsOf(claims: Claims, name: 'iat' | 'exp' | 'nbf'): number {
  const sent = Object.hasOwn(claims, name) ? claims[name] : undefined;
  if (sent === undefined || sent === null) return 0;
  const seconds = isRawJson(sent) ? Number(sent.rawJSON) : sent;
  if (typeof seconds === 'number' && Number.isFinite(seconds)) return seconds;
  throw new InvalidJwt(`the claim ${name} is not a number of seconds`);
}
