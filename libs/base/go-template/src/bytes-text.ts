/**
 * Texts as Go has them: bytes. Each character of such a text is a byte, from 0 to 255. Lengths, slices and comparisons
 * are then those of Go, and binary secrets stay whole.
 */
export const toBytesText = (text: string): string =>
  isAscii(text) ? text : Buffer.from(text, 'utf8').toString('latin1');

/** The text that the bytes spell in UTF-8. */
export const fromBytesText = (bytes: string): string =>
  isAscii(bytes) ? bytes : Buffer.from(bytes, 'latin1').toString('utf8');

const isAscii = (text: string): boolean => !/[^\0-\x7f]/.test(text);

/**
 * The characters of a text of bytes, each as its bytes. A byte that belongs to none stands alone.
 *
 * @see https://www.unicode.org/versions/Unicode16.0.0/core-spec/chapter-3/ table 3-7
 */
export const runesOf = (bytes: string): readonly string[] => (isAscii(bytes) ? [...bytes] : (bytes.match(RUNE) ?? []));

const RUNE =
  /[\0-\x7f]|[\xc2-\xdf][\x80-\xbf]|\xe0[\xa0-\xbf][\x80-\xbf]|[\xe1-\xec\xee\xef][\x80-\xbf]{2}|\xed[\x80-\x9f][\x80-\xbf]|\xf0[\x90-\xbf][\x80-\xbf]{2}|[\xf1-\xf3][\x80-\xbf]{3}|\xf4[\x80-\x8f][\x80-\xbf]{2}|[^]/g;
