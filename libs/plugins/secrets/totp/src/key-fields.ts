import { badRequest, field } from '@coffer/sdk';
import type { FieldValues } from '@coffer/sdk';
import { ALGORITHMS, BARCODE_PIXELS_MAX, decodeBase32, readOtpauthUrl } from '@coffer/totp';
import type { OtpauthKey } from '@coffer/totp';
import type { TotpKey } from './records.ts';

/** Longer keys add nothing to any of the hashes (RFC 2104, section 3). */
const KEY_BYTES_MAX = 128;

export const keyFields = {
  generate: field.bool('Generate a new key instead of importing one from another service.', { default: false }),
  exported: field.bool('Return the generated key as a URL and a QR code.', { default: true }),
  key_size: field.int('Length of a new key in bytes.', { default: 20, secret: false }),
  key: field.string('Base32-encoded key to import.', { secret: true }),
  issuer: field.string('Name of the service that issues the key.'),
  account_name: field.string('The account that the key is for.'),
  period: field.duration('Time step of the codes in seconds.', { default: 30 }),
  algorithm: field.string('Hash algorithm: SHA1, SHA256 or SHA512.', { default: 'SHA1', allowedValues: ALGORITHMS }),
  digits: field.int('Number of digits in a code: 6 or 8.', { default: 6, allowedValues: [6, 8] }),
  skew: field.int('Allowed clock skew in periods: 0 or 1.', { default: 1, allowedValues: [0, 1] }),
  qr_size: field.int('Width of the QR code in pixels; 0 for none.', { default: 200 }),
  url: field.string('otpauth:// URL of the key to import, with its parameters.', { secret: true }),
};
export type SentKey = FieldValues<typeof keyFields>;

/** What a key is apart from its secret: the URL comes before the fields. @throws RequestError `bad-request` */
export function settingsOf(sent: SentKey, url: OtpauthKey | undefined): Omit<TotpKey, 'key'> {
  const digits = numberOf('digits', url?.digits) ?? sent.digits;
  if (digits !== 6 && digits !== 8) throw badRequest('the digits value can only be 6 or 8');
  const wanted = url?.algorithm ?? sent.algorithm;
  const algorithm = ALGORITHMS.find((known) => known === wanted);
  if (!algorithm) throw badRequest('the algorithm value is not valid: expected SHA1, SHA256 or SHA512');
  const periodSeconds = numberOf('period', url?.period) ?? sent.period;
  if (periodSeconds <= 0) throw badRequest('the period value must be greater than zero');
  if (sent.skew !== 0 && sent.skew !== 1) throw badRequest('the skew value must be 0 or 1');
  if (sent.qr_size < 0 || sent.qr_size > BARCODE_PIXELS_MAX)
    throw badRequest(`the qr_size value must be 0 to ${String(BARCODE_PIXELS_MAX)}`);
  if (sent.key_size <= 0 || sent.key_size > KEY_BYTES_MAX)
    throw badRequest(`the key_size value must be greater than zero, and ${String(KEY_BYTES_MAX)} at most`);
  return {
    issuer: url ? (url.issuer ?? sent.issuer ?? '') : (sent.issuer ?? ''),
    accountName: url ? url.account : (sent.account_name ?? ''),
    periodSeconds,
    digits,
    algorithm,
    skewSteps: sent.skew,
  };
}

function numberOf(name: string, text: string | undefined): number | undefined {
  if (text !== undefined && !/^\d{1,9}$/.test(text)) throw badRequest(`the ${name} value in the url is not an integer`);
  return text === undefined ? undefined : Number(text);
}

/** @throws RequestError `bad-request` for escapes in it that are none */
export function urlOf({ url }: SentKey): OtpauthKey | undefined {
  try {
    return url ? readOtpauthUrl(url) : undefined;
  } catch (error) {
    if (error instanceof URIError) throw badRequest('the url value has an invalid "%" escape');
    throw error;
  }
}

/** A secret that was brought along. Services show it in groups. @throws RequestError `bad-request` */
export function secretOf(text: string | undefined): string {
  const key = (text ?? '').replace(/[ \r\n]/g, '');
  if (key === '') throw badRequest('the key value is required');
  if (!decodeBase32(key)?.length)
    throw badRequest('invalid key value: expected base32 (letters, and digits from 2 to 7)');
  return key;
}
