import { composed } from '@coffer/kernel';
import { foldName } from '@coffer/sdk';

/** What directories leave out when they compare names, and what is a blank to them (RFC 4518, 2.2). */
const NOTHING = /[\u034f\ufffc\p{Variation_Selector}]|(?![\t-\r\u0085])[\p{Cc}\p{Cf}]/gu;
const BLANKS = /[\t-\r\u0085\p{Z}]+/gu;

/**
 * A name that a user typed, in the one spelling for all that directories take for the same. Lockout, entities and
 * policies know the user by it: none of them is got around by another one (CVE-2025-6004, CVE-2025-6013).
 */
export function userName(typed: string, isCaseSensitive: boolean): string {
  const printed = typed.replaceAll(NOTHING, '');
  const prepared = (composed(printed, 'NFKC') ?? printed).replaceAll(BLANKS, ' ').trim();
  return isCaseSensitive ? prepared : foldName(prepared);
}
