import { EXPIRY_FORMATS, EXPIRY_KEY, parseExpiryDate } from '@coffer/kernel';
import type { KeyRecord } from './records.ts';

const WARNING = `custom_metadata: "${EXPIRY_KEY}" is stored, but is no expiry date: expected ${EXPIRY_FORMATS}`;

/** The response to a metadata write. Any text is accepted as a date; a header warns, so that the status stays 204. */
export function expiryWarning(
  custom: KeyRecord['customMetadata'],
): { readonly headers: Readonly<Record<string, string>> } | undefined {
  const text = custom?.[EXPIRY_KEY];
  if (text === undefined || parseExpiryDate(text) !== undefined) return undefined;
  return { headers: { 'x-coffer-warning': WARNING } };
}
