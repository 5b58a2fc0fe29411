import { TemplateError, TypedMap, fromBytesText, runesOf, toBytesText, typeOf } from '@coffer/go-template';
import type { GoList, Value } from '@coffer/go-template';
import { of, ofText, typedList } from './define.ts';
import type { Functions } from './define.ts';
import { goPattern, replacedAll, replacement } from './pattern.ts';

/** What Go takes for a blank: not U+FEFF, as JavaScript does. */
const BLANKS = '\\t\\n\\v\\f\\r \\u0085\\u00a0\\u1680\\u2000-\\u200a\\u2028\\u2029\\u202f\\u205f\\u3000';
const AROUND = new RegExp(`^[${BLANKS}]+|[${BLANKS}]+$`, 'g');

export const trimSpace = (text: string): string => text.replace(AROUND, '');
export const withoutBlanks = (text: string): string => text.replace(new RegExp(`[${BLANKS}]`, 'g'), '');

/** Character by character, as Go does it: there is no capital of `ß`. */
const cased =
  (change: (character: string) => string) =>
  (text: string): string =>
    Array.from(text, (character) => {
      const other = change(character);
      return [...other].length === 1 ? other : character;
    }).join('');

export const upper = cased((character) => character.toUpperCase());
export const lower = cased((character) => character.toLowerCase());

/** Words as Unicode splits a text, roughly; a number may begin one. */
const WORD = /[\p{L}\p{N}\p{M}_]+(?:['’.:·][\p{L}\p{N}\p{M}_]+)*/gu;

function trimmed(cutset: string, text: string): string {
  const characters = [...text];
  const cut = new Set(cutset);
  const start = characters.findIndex((character) => !cut.has(character));
  const end = characters.findLastIndex((character) => !cut.has(character));
  return start === -1 ? '' : characters.slice(start, end + 1).join('');
}

/** Go splits a text at nothing into its characters. */
const parts = (separator: string, text: string): readonly string[] =>
  separator === '' ? [...text] : text.split(separator);

function split(separator: string, text: string): GoList {
  const clean = trimSpace(fromBytesText(text));
  return clean === '' ? [] : parts(fromBytesText(separator), clean).map(toBytesText);
}

function splitToMap(outer: string, inner: string, text: string): Value {
  const clean = trimSpace(fromBytesText(text));
  const pairs = clean === '' ? [] : parts(fromBytesText(outer), clean);
  const between = fromBytesText(inner);
  return new TypedMap(
    'string',
    'string',
    pairs.flatMap((pair) => {
      const at = pair.indexOf(between);
      return at === -1 ? [] : [[toBytesText(pair.slice(0, at)), toBytesText(pair.slice(at + between.length))]];
    }),
  );
}

function join(separator: string, list: GoList): Value {
  const stranger = list.find((item) => typeof item !== 'string');
  if (stranger !== undefined)
    throw new TemplateError(`expected a list of strings, but found a ${typeOf(stranger)} in it`);
  return list.join(separator);
}

function indent(spaces: bigint, text: string): Value {
  if (spaces < 0n) throw new TemplateError('indent value must be a positive integer');
  return text.replace(/(?<![^\n])(?=[^\n])/g, ' '.repeat(Number(spaces)));
}

export const TEXT_FUNCTIONS: Functions = {
  indent: of(['int', 'string'], indent),
  join: { parameters: ['string', '[]interface {}'], run: (separator, list) => join(String(separator), list as GoList) },
  regexMatch: of(['string', 'string'], (pattern, text) => goPattern(fromBytesText(pattern)).test(fromBytesText(text))),
  regexReplaceAll: ofText(3, (pattern, by, text) => replacedAll(pattern, text, replacement(by))),
  // Nothing at all stands between characters, not between their bytes.
  replaceAll: of(['string', 'string', 'string'], (find, by, text) =>
    find === '' ? ['', ...runesOf(text), ''].join(by) : text.replaceAll(find, () => by),
  ),
  split: of(['string', 'string'], (separator, text) => typedList('[]string', split(separator, text))),
  splitToMap: of(['string', 'string', 'string'], splitToMap),
  toLower: ofText(1, lower),
  toTitle: ofText(1, (text) => text.replace(WORD, (word) => word.replace(/\p{L}/u, upper))),
  toUpper: ofText(1, upper),
  trim: ofText(2, trimmed),
  trimPrefix: of(['string', 'string'], (prefix, text) => (text.startsWith(prefix) ? text.slice(prefix.length) : text)),
  trimSpace: ofText(1, trimSpace),
  trimSuffix: of(['string', 'string'], (suffix, text) =>
    suffix !== '' && text.endsWith(suffix) ? text.slice(0, -suffix.length) : text,
  ),
};
