/**
 * More combining marks in a row than any language has (Stream-Safe Text Format, UAX #15, section 13). To put so many in
 * order takes quadratic time, and strangers send names. Each row is counted once, from its first mark.
 */
const CROWDED = {
  NFC: /(?<!\p{M})\p{M}{31}/u,
  // Two letters of half width become marks in this form.
  NFKC: /(?<![\p{M}\uff9e\uff9f])[\p{M}\uff9e\uff9f]{31}/u,
} as const;

/**
 * A text in a normal form of Unicode, in linear time.
 *
 * @returns undefined for a text with more marks in a row than any language has
 */
export function composed(text: string, form: keyof typeof CROWDED): string | undefined {
  return CROWDED[form].test(text) ? undefined : text.normalize(form);
}
