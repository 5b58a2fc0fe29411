import { Document, Pair, Scalar, YAMLMap, YAMLSeq } from 'yaml';
import type { Node, ScalarTag } from 'yaml';
import { isRawJson } from '@coffer/kernel';
import { membersOf } from './json.ts';

/** What stands in the document as it is: a number as it was written, a text with its quotes. */
class Exact {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

const exactTag: ScalarTag = {
  tag: 'tag:yaml.org,2002:float',
  default: true,
  identify: (value) => value instanceof Exact,
  resolve: (text) => new Exact(text),
  test: /(?!)/,
  stringify: ({ value }) => (value instanceof Exact ? value.text : String(value)),
};

/**
 * Texts that YAML 1.1 would read as something else: nothing, truths, numbers, dates, numbers to base 60, a map to
 * merge, empty lines.
 */
const AMBIGUOUS = [
  /^(|~|null|Null|NULL|y|Y|yes|Yes|YES|n|N|no|No|NO|on|On|ON|off|Off|OFF|true|True|TRUE|false|False|FALSE)$/,
  /^[-+]?(\d[\d_]*(\.[\d_]*)?|\.[\d_]+)([eE][-+]?\d+)?$/,
  /^[-+]?0([xX][\da-fA-F_]+|b[01_]+|o[0-7_]+)$/,
  /^[-+]?\.(inf|Inf|INF)$/,
  /^\.(nan|NaN|NAN)$/,
  /^\d{4}-\d{1,2}-\d{1,2}([Tt ].*)?$/,
  /^[-+]?\d[\d_]*(:[0-5]?\d)+(\.[\d_]*)?$/,
  /^(<<|=)$/,
  /^ *\n[ \n]*$/,
];

/**
 * Readers refuse these, drop them (U+FEFF), or end a line there (U+0085, U+2028, U+2029): a value would forge other
 * fields.
 */
const UNSAFE = /[^\n\x20-\x7e\xa0-\u2027\u202a-\ud7ff\ue000-\ufefe\uff00-\ufffd\u{10000}-\u{10ffff}]/u;
const ESCAPED = new RegExp(`["\\\\\n]|${UNSAFE.source}`, 'gu');
/** At the beginning of a line, they begin or end a document. */
const DOCUMENT_MARK = /^(---|\.\.\.)/;

/** Letters for characters that have one; the others are written by their number. */
const LETTERS: ReadonlyMap<string, string> = new Map([
  ['"', '"'],
  ['\\', '\\'],
  ['\0', '0'],
  ['\x07', 'a'],
  ['\b', 'b'],
  ['\t', 't'],
  ['\n', 'n'],
  ['\v', 'v'],
  ['\f', 'f'],
  ['\r', 'r'],
  ['\x1b', 'e'],
  ['\x85', 'N'],
  ['\u2028', 'L'],
  ['\u2029', 'P'],
]);

/** As Vault's YAML: keys sorted, lists not indented below their key. Numbers stay as the server wrote them. */
export function toYaml(value: unknown): string {
  // Lines of a text alone would begin where the document's own do: it is written as a member, whose lines are indented.
  if (typeof value === 'string') return toYaml({ a: value }).slice('a: '.length);
  const document = new Document(undefined, { version: '1.1', customTags: (tags) => [exactTag, ...tags] });
  document.contents = nodeOf(value, document);
  return document.toString({ indentSeq: false, lineWidth: 0, singleQuote: true }).replace(/\n$/, '');
}

function nodeOf(value: unknown, document: Document): Node {
  if (isRawJson(value)) return document.createNode(new Exact(value.rawJSON)) as Node;
  if (typeof value === 'string') return textNode(value, document);
  if (Array.isArray(value)) {
    const list = new YAMLSeq();
    list.items = value.map((item) => nodeOf(item, document));
    return list;
  }
  if (typeof value !== 'object' || value === null) return new Scalar(value ?? null);
  const map = new YAMLMap();
  map.items = [...membersOf(value)]
    .sort(([a], [b]) => compareKeys([...a], [...b]))
    .map(([key, inner]) => new Pair(textNode(key, document), nodeOf(inner, document)));
  return map;
}

/** What could be read as something else stands in double quotes; what else needs quotes, in single ones. */
function textNode(text: string, document: Document): Node {
  if (AMBIGUOUS.some((pattern) => pattern.test(text)) || UNSAFE.test(text))
    return document.createNode(new Exact(inDoubleQuotes(text))) as Node;
  const node = new Scalar(text);
  if (DOCUMENT_MARK.test(text)) node.type = Scalar.QUOTE_SINGLE;
  return node;
}

/** Half of a pair of surrogates is no character: no encoding has it. */
const inDoubleQuotes = (text: string): string => `"${text.toWellFormed().replaceAll(ESCAPED, escaped)}"`;

function escaped(char: string): string {
  const code = char.charCodeAt(0).toString(16).toUpperCase();
  return `\\${LETTERS.get(char) ?? (code.length > 2 ? `u${code.padStart(4, '0')}` : `x${code.padStart(2, '0')}`)}`;
}

const isDigit = (char: string | undefined): boolean => char !== undefined && /^\d$/.test(char);

/** As Go's YAML orders keys: numbers in them by their value, letters behind all else. */
function compareKeys(a: readonly string[], b: readonly string[]): number {
  for (let at = 0; at < Math.min(a.length, b.length); at++) {
    const [x = '', y = ''] = [a[at], b[at]];
    if (x === y) continue;
    const [isLetterX, isLetterY] = [/\p{L}/u.test(x), /\p{L}/u.test(y)];
    if (isLetterX !== isLetterY) return isLetterY ? -1 : 1;
    if (!isLetterX) {
      const [m, n] = [numberAt(a, at), numberAt(b, at)];
      if (m.value !== n.value) return m.value < n.value ? -1 : 1;
      if (m.length !== n.length) return m.length - n.length;
    }
    return x < y ? -1 : 1;
  }
  return a.length - b.length;
}

/** The digits from a place on; of a number that began before it, its whole value decides. */
function numberAt(chars: readonly string[], at: number): { readonly value: bigint; readonly length: number } {
  let end = at;
  while (isDigit(chars[end])) end++;
  let start = at;
  while (isDigit(chars[start - 1])) start--;
  return { value: BigInt(chars.slice(end > at ? start : at, end).join('') || '0'), length: end - at };
}
