import { ImportError } from './import-error.ts';
import { displayKey } from './values.ts';

const SKIPPED = /(?:\s|#.*)*/y;
const ASSIGNMENT = /(?:export[^\S\n]+)?([^\s=#'"`]+)[^\S\n]*=/y;
const QUOTE = /[^\S\n]*(["'`])/y;
const QUOTED: Readonly<Record<string, RegExp>> = {
  '"': /((?:\\[^]|[^"\\])*)"/y,
  "'": /([^']*(?:'\\''[^']*)*)'/y,
  '`': /([^`]*)`/y,
};
const LINE = /[^\n]*/y;
const LINE_END = /[^\S\n]*(?:#[^\n]*)?(?:\n|$)/y;
/** The last line of wrapped base64 without quotes: its padding looks like an assignment. */
const BASE64_TAIL = /(?<=[A-Za-z\d+/]{60}\n)(?![A-Z\d]+=$)(?=(?:.{4})+$)[A-Za-z\d+/]+==?$/my;
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', '"': '"', '\\': '\\', $: '$', '`': '`' };

function unescaped(value: string, quote: string): string {
  if (quote === '"') return value.replaceAll(/\\(.)/g, (whole, char: string) => ESCAPES[char] ?? whole);
  // A shell's way to put a single quote between single quotes.
  return quote === "'" ? value.replaceAll("'\\''", "'") : value;
}

/**
 * The variables of a `.env` file. Quoted values may span lines, and only double quotes have escapes. References to
 * other variables are not expanded. Unlike the usual loaders, it skips no line that it cannot read.
 *
 * @param text with `\n` as line end
 * @throws ImportError
 */
export function parseDotenv(text: string): Record<string, string> {
  const values = new Map<string, string>();
  let at = 0;
  const take = (pattern: RegExp | undefined): RegExpExecArray | null => {
    if (!pattern) return null;
    pattern.lastIndex = at;
    const match = pattern.exec(text);
    if (match) at = pattern.lastIndex;
    return match;
  };
  for (take(SKIPPED); at < text.length; take(SKIPPED)) {
    const start = at;
    const failure = (reason: string): ImportError =>
      new ImportError(`Line ${String(text.slice(0, start).split('\n').length)}: ${reason}`);
    const key = take(BASE64_TAIL) ? undefined : take(ASSIGNMENT)?.[1];
    // A URL on a line of its own is a value, and must not be printed as a key.
    if (key === undefined || key.includes('://'))
      throw failure('expected KEY=value. Put a value of several lines in quotes.');
    const name = displayKey(key);
    if (values.has(key)) throw failure(`${name} is defined twice.`);
    const quote = take(QUOTE)?.[1];
    if (quote === undefined) {
      // A number sign within a word is part of it, as in a shell.
      const [value = ''] = (take(LINE)?.[0] ?? '').split(/\s#/);
      if (/^\s*[“”„‘’].*[“”‘’]\s*$/.test(value)) throw failure(`${name} has typographic quotes. Use " or '.`);
      values.set(key, value.trim());
      continue;
    }
    const value = take(QUOTED[quote])?.[1];
    if (value === undefined) throw failure(`the value of ${name} has no closing quote.`);
    if (!take(LINE_END)) throw failure(`the value of ${name} continues after its closing quote.`);
    values.set(key, unescaped(value, quote));
  }
  return Object.fromEntries(values);
}
