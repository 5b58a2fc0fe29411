import { parseIsoTime } from './iso-time.ts';

/** The key of a secret's custom metadata that holds its expiry date. */
export const EXPIRY_KEY = 'expires_at';

/** A secret counts as expiring from this many days before its date. */
export const EXPIRY_WARNING_DAYS = 30;

/** What `parseExpiryDate` accepts, for messages. */
export const EXPIRY_FORMATS = 'a date such as 2030-01-31 or 2030-01-31T12:00:00Z';

/** Reads an RFC 3339 time, or a day, which stands for 00:00 UTC. @returns milliseconds since 1970, if it is valid */
export const parseExpiryDate = (text: string): number | undefined =>
  parseIsoTime(text) ?? parseIsoTime(`${text}T00:00:00Z`);
