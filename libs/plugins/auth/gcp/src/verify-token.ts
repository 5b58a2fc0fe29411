import { objectOf, textOf } from '@coffer/cloud-client';
import { InvalidJwt, JWT_LENGTH_MAX, audiencesOf, checkClaims, verifyJwt } from '@coffer/jwt-keys';
import type { Claims } from '@coffer/jwt-keys';
import { isRawJson, jsonObjectIn } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import type { GcpMount } from './gcp-mount.ts';
import type { InstanceName } from './google-api.ts';
import type { Role } from './role.ts';
import type { SigningKeys } from './signing-keys.ts';

/** An instance, as its identity token describes it. */
export interface ClaimedInstance extends InstanceName {
  readonly id: string;
  readonly projectNumber: string;
  /** Seconds since 1970. */
  readonly created: string;
}

/** What a verified token says. */
export interface Subject {
  /** The email address or the unique ID of a service account. */
  readonly account: string;
  readonly instance: ClaimedInstance | undefined;
}

const GOOGLE_ISSUERS: readonly unknown[] = ['https://accounts.google.com', 'accounts.google.com'];
const ACCOUNT = /^(\d{1,30}|[\w.+-]{1,100}@[\w.-]{1,200})$/;
/** How far the clock of a client may be ahead. */
const SKEW_SECONDS = 60;

/** Verifies a JWT for a role. @throws RequestError */
export async function verifyToken(
  { lookups }: GcpMount,
  keys: SigningKeys,
  jwt: string,
  { name, role }: { readonly name: string; readonly role: Role },
  { nowMs, request }: RequestContext,
): Promise<Subject> {
  try {
    // Checked before the signature, too: a token that cannot succeed causes no request to Google.
    const unverified = decode(jwt);
    checkForRole(unverified, name, role, nowMs);
    const isFromGoogle = GOOGLE_ISSUERS.includes(unverified.iss);
    if (role.type === 'gce' && !isFromGoogle)
      throw new InvalidJwt('a gce role requires an instance identity token that Google issued');
    const what = 'failed to fetch signing keys from Google Cloud';
    const source = isFromGoogle
      ? keys.google
      : await lookups.run(request, what, (signal) => keys.ofAccount(textOf(unverified.sub), signal));
    const claims = await lookups.masked(what, () => verifyJwt(jwt, source, ['RS256'], request));
    checkForRole(claims, name, role, nowMs);
    return { account: textOf(claims.sub), instance: isFromGoogle ? instanceOf(claims) : undefined };
  } catch (error) {
    throw error instanceof InvalidJwt ? badRequest(error.message) : error;
  }
}

function decode(jwt: string): Claims {
  const parts = jwt.length > JWT_LENGTH_MAX ? [] : jwt.split('.');
  const claims = parts.length === 3 ? jsonObjectIn(Buffer.from(parts[1] ?? '', 'base64url').toString()) : undefined;
  if (!claims) throw new InvalidJwt('unable to parse signed JWT: expected three parts, with JSON claims');
  return claims;
}

function checkForRole(claims: Claims, name: string, role: Role, nowMs: number): void {
  if (!ACCOUNT.test(textOf(claims.sub)))
    throw new InvalidJwt('invalid subject (sub) claim: expected the email address or ID of a service account');
  const audiences = audiencesOf(claims);
  if (audiences.length === 0 || !audiences.every((audience) => audience.toLowerCase().endsWith(`vault/${name}`)))
    throw new InvalidJwt(`invalid audience (aud) claim: each audience must end in "vault/${name}"`);
  if (typeof claims.exp !== 'number' || claims.exp <= 0)
    throw new InvalidJwt('the token has no valid expiration time (exp) claim');
  // A JWT with nothing but exp is valid from any time before it.
  checkClaims(claims, { clockSkewLeewaySeconds: SKEW_SECONDS, notBeforeLeewaySeconds: Infinity }, nowMs);
  if (role.type === 'iam' && claims.exp > nowMs / 1000 + role.jwtSecondsMax + SKEW_SECONDS)
    throw new InvalidJwt(`role requires that service account JWTs expire within ${String(role.jwtSecondsMax)} seconds`);
}

function instanceOf(claims: Claims): ClaimedInstance | undefined {
  const claim = objectOf(objectOf(claims.google).compute_engine);
  const text = (name: string): string => {
    const value = claim[name];
    if (isRawJson(value)) return value.rawJSON;
    return typeof value === 'number' ? String(value) : textOf(value);
  };
  if (text('instance_id') === '') return undefined;
  return {
    project: text('project_id'),
    zone: text('zone'),
    name: text('instance_name'),
    id: text('instance_id'),
    projectNumber: text('project_number'),
    created: text('instance_creation_timestamp'),
  };
}
