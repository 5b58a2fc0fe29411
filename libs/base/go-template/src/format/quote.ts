import { runesOf } from '../bytes-text.ts';

const ESCAPES: Readonly<Record<string, string>> = {
  '\x07': '\\a',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\v': '\\v',
  '\\': '\\\\',
};
/** Letters, marks, numbers, punctuation, symbols and the space (Go's `unicode.IsPrint`). */
const PRINTABLE = /^[\p{L}\p{M}\p{N}\p{P}\p{S} ]$/u;

/** Whether a character shows as it is. */
export const isPrintable = (character: string): boolean => PRINTABLE.test(character);

/**
 * A text as Go writes it in quotes.
 *
 * @param text in bytes, as the result
 * @param quote `"`, or `'` for one character
 * @param asciiOnly escapes all other characters
 * @see https://pkg.go.dev/strconv#Quote
 */
export function quoted(text: string, quote: '"' | "'" = '"', asciiOnly = false): string {
  const parts = runesOf(text).map((rune) => escaped(rune, quote, asciiOnly));
  return quote + parts.join('') + quote;
}

function escaped(rune: string, quote: string, asciiOnly: boolean): string {
  if (rune === quote) return `\\${quote}`;
  const short = ESCAPES[rune];
  if (short !== undefined) return short;
  if (rune.length === 1 && rune >= '\x80') return `\\x${hex(rune.charCodeAt(0), 2)}`;
  const character = Buffer.from(rune, 'latin1').toString('utf8');
  if (isPrintable(character) && (!asciiOnly || rune.length === 1)) return rune;
  const code = character.codePointAt(0) ?? 0;
  if (code < 0x20 || code === 0x7f) return `\\x${hex(code, 2)}`;
  return code > 0xffff ? `\\U${hex(code, 8)}` : `\\u${hex(code, 4)}`;
}

const hex = (code: number, digits: number): string => code.toString(16).padStart(digits, '0');

/** Whether a text can stand in backquotes, as `%#q` writes it. */
export const fitsBackquotes = (text: string): boolean =>
  runesOf(text).every((rune) => !(rune.length === 1 && rune >= '\x80') && rune !== '\xef\xbb\xbf') &&
  !/[\0-\x08\x0a-\x1f`\x7f]/.test(text);
