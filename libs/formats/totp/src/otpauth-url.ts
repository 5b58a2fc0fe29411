import { encodeBase32 } from './base32.ts';
import type { PasscodeSettings } from './passcode.ts';

/** Codes that change with the time, in `otpauth` URLs. */
export const OTPAUTH_TYPE = 'totp';

/**
 * A key as authenticators take it:
 * `otpauth://totp/ISSUER:ACCOUNT?algorithm=SHA1&digits=6&issuer=ISSUER&period=30&secret=BASE32`, the format of Google
 * Authenticator (https://github.com/google/google-authenticator/wiki/Key-Uri-Format).
 */
export function otpauthUrl(
  issuer: string,
  account: string,
  key: Uint8Array,
  { periodSeconds, digits, algorithm }: PasscodeSettings,
): string {
  const parameters = [
    ['algorithm', algorithm],
    ['digits', String(digits)],
    ['issuer', issuer],
    ['period', String(periodSeconds)],
    ['secret', encodeBase32(key)],
  ] as const;
  // Some authenticators show a `+` as it is.
  const query = parameters.map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join('&');
  return `otpauth://${OTPAUTH_TYPE}/${inLabel(issuer)}:${inLabel(account)}?${query}`;
}

/** Most accounts are mail addresses, whose sign Vault leaves as it is. */
const inLabel = (text: string): string => encodeURIComponent(text).replaceAll('%40', '@');

/** What an `otpauth` URL says of a key; undefined where it says nothing. */
export interface OtpauthKey {
  readonly issuer: string | undefined;
  readonly account: string;
  /** In base32, as it was written. */
  readonly secret: string | undefined;
  readonly period: string | undefined;
  readonly digits: string | undefined;
  readonly algorithm: string | undefined;
}

/** Reads such a URL, and whatever else has its parts: nothing is checked. @throws URIError for escapes that are none */
export function readOtpauthUrl(url: string): OtpauthKey {
  // A query may hold further question marks, as in the address of a picture.
  const [, address = '', query = ''] = /^([^?]*)(?:\?([^#]*))?/.exec(url) ?? [];
  const parameters = new URLSearchParams(query);
  const of = (name: string): string | undefined => parameters.get(name) || undefined;
  const label = decodeURIComponent(address.replace(/^[a-z]+:\/\/[^/]*\//i, ''));
  const colon = label.indexOf(':');
  return {
    issuer: of('issuer') ?? (colon > 0 ? label.slice(0, colon) : undefined),
    account: label.slice(colon + 1).trim(),
    secret: of('secret'),
    period: of('period'),
    digits: of('digits'),
    algorithm: of('algorithm'),
  };
}
