import { fromBytesText, runesOf, toBytesText } from '../bytes-text.ts';
import { printed } from '../format/print.ts';
import { isPrintable } from '../format/quote.ts';
import type { TemplateFunction, Value } from '../value.ts';

const HTML: Readonly<Record<string, string>> = {
  '\0': toBytesText('\ufffd'),
  '"': '&#34;',
  "'": '&#39;',
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
};

const SCRIPT: Readonly<Record<string, string>> = { '\\': '\\\\', "'": "\\'", '"': '\\"' };

function scriptRune(rune: string): string {
  if (SCRIPT[rune] !== undefined) return SCRIPT[rune];
  const [character = ''] = fromBytesText(rune);
  const whole = fromBytesText(rune);
  const isSpecial = rune < ' ' || '<>&='.includes(rune);
  if (!isSpecial && isPrintable(whole)) return rune;
  if (!isSpecial && rune.length === 1 && rune < '\x80') return rune;
  const code = whole.codePointAt(0) ?? character.charCodeAt(0);
  return `\\u${code.toString(16).toUpperCase().padStart(4, '0')}`;
}

/** As Go's `url.QueryEscape`: all but letters, digits, `-`, `_`, `.` and `~`; a blank is `+`. */
const queryText = (text: string): string =>
  text.replace(/[^\w.~-]/g, (byte) =>
    byte === ' ' ? '+' : `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`,
  );

/** Values are written side by side first, as `print` does. */
const ofPrinted = (escape: (text: string) => string): TemplateFunction => ({
  parameters: [],
  rest: 'any',
  seesTypes: true,
  run: (...values) => escape(printed(values.map(orNoValue))),
});

const orNoValue = (value: Value): Value => value ?? '<no value>';

export const ESCAPERS: Readonly<Record<string, TemplateFunction>> = {
  html: ofPrinted((text) => text.replace(/[\0"'&<>]/g, (sign) => HTML[sign] ?? '')),
  js: ofPrinted((text) => runesOf(text).map(scriptRune).join('')),
  urlquery: ofPrinted(queryText),
};
