import { toBytesText } from '../bytes-text.ts';
import { Complex } from '../value.ts';
import type { NumberConstant } from './tree.ts';

const ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '\\': '\\',
};
const ESCAPE = /\\(?:x([\da-fA-F]{2})|u([\da-fA-F]{4})|U([\da-fA-F]{8})|([0-7]{3})|([^]))/g;

/**
 * The bytes that a text in quotes stands for.
 *
 * @param quoted with its quotes: `"`, `'` or backquotes
 * @returns undefined for an escape that Go does not know
 * @see https://go.dev/ref/spec#String_literals
 */
export function unquoted(quoted: string): string | undefined {
  const [quote = ''] = quoted;
  const inner = quoted.slice(1, -1);
  if (quote === '`') return inner.replaceAll('\r', '');
  let isRight = true;
  const text = inner.replace(ESCAPE, (_, x, u, long, octal, letter) => {
    const value = escaped(
      { byte: (x ?? octal) as string, base: x ? 16 : 8, code: (u ?? long) as string },
      letter,
      quote,
    );
    isRight &&= value !== undefined;
    return value ?? '';
  });
  return isRight ? text : undefined;
}

function escaped(
  { byte, base, code }: { readonly byte: string | undefined; readonly base: number; readonly code: string | undefined },
  letter: string | undefined,
  quote: string,
): string | undefined {
  if (byte !== undefined) {
    const value = Number.parseInt(byte, base);
    return value > 255 ? undefined : String.fromCharCode(value);
  }
  if (code !== undefined) {
    const value = Number.parseInt(code, 16);
    return value > 0x10ffff || (value >= 0xd800 && value < 0xe000)
      ? undefined
      : toBytesText(String.fromCodePoint(value));
  }
  return letter === quote ? quote : ESCAPES[letter ?? ''];
}

/** An underscore stands between two digits, or behind the mark of a base. */
const hasStrayUnderscore = (text: string): boolean =>
  (/^[+-]?0[xX]/.test(text) ? /(?<![\da-fA-FxX])_|_(?![\da-fA-F])/ : /(?<![\doObB])_|_(?!\d)/).test(text);
const INT_MAX = 2n ** 63n - 1n;
const UNSIGNED_MAX = 2n ** 64n - 1n;

/**
 * The number that a constant stands for.
 *
 * @returns what is wrong, where it is none
 * @see https://go.dev/ref/spec#Integer_literals
 */
export function numberOf(text: string): NumberConstant | string {
  const wrong = `illegal number syntax: ${JSON.stringify(text)}`;
  if (text.endsWith('i')) return complexOf(text.slice(0, -1)) ?? wrong;
  if (hasStrayUnderscore(text)) return wrong;
  const [, sign = '', digits = ''] = /^([+-]?)(.*)$/.exec(text.replaceAll('_', '')) ?? [];
  const whole = wholeNumber(digits);
  if (whole !== undefined) {
    const int = sign === '-' ? -whole : whole;
    if (int > (sign === '' ? UNSIGNED_MAX : INT_MAX) || int < -INT_MAX - 1n)
      return `integer overflow: ${JSON.stringify(text)}`;
    const signed = int > INT_MAX ? undefined : int;
    return { int: signed, float: Number(int), ideal: signed };
  }
  const float = /[.eEpP]/.test(digits) ? floatOf(text) : undefined;
  return float === undefined ? wrong : { int: intOf(float), float, ideal: float };
}

function floatOf(text: string): number | undefined {
  if (hasStrayUnderscore(text)) return undefined;
  const digits = text.replace(/^[+-]|_/g, '');
  const size = /^(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?$/.test(digits) ? Number(digits) : hexFloat(digits);
  if (!Number.isFinite(size)) return undefined;
  return text.startsWith('-') ? -size : size;
}

const intOf = (float: number): bigint | undefined =>
  Number.isInteger(float) && Math.abs(float) < 2 ** 63 ? BigInt(float) : undefined;

/** @param text without its `i`: `1+2`, or `2` */
function complexOf(text: string): NumberConstant | undefined {
  const [, first = '0', second = text] = /^(.*[^eEpP])([+-].*)$/.exec(text) ?? [];
  const [real, imaginary] = [floatOf(first), floatOf(second)];
  if (real === undefined || imaginary === undefined) return undefined;
  const ideal = new Complex(real, imaginary);
  return imaginary === 0 ? { int: intOf(real), float: real, ideal } : { int: undefined, float: undefined, ideal };
}

/** The code point of a constant such as `'a'`. */
export function characterOf(quoted: string): NumberConstant | undefined {
  const bytes = unquoted(quoted);
  if (bytes === undefined || bytes === '') return undefined;
  // `'\xff'` is the number of the byte.
  const isByte = /^'\\(?:x|[0-7])/.test(quoted);
  const characters = isByte ? [bytes] : [...Buffer.from(bytes, 'latin1').toString('utf8')];
  const code = characters.length === 1 ? characters[0]?.codePointAt(0) : undefined;
  return code === undefined ? undefined : { int: BigInt(code), float: code, ideal: BigInt(code) };
}

function wholeNumber(digits: string): bigint | undefined {
  if (/^0[0-7]*$/.test(digits)) return BigInt(digits === '0' ? 0 : `0o${digits}`);
  if (/^[1-9]\d*$|^0[xX][\da-fA-F]+$|^0[oO][0-7]+$|^0[bB][01]+$/.test(digits)) return BigInt(digits);
  return undefined;
}

/** `0x1.8p3` is 12. */
function hexFloat(digits: string): number {
  const parts = /^0[xX]([\da-fA-F]*)\.?([\da-fA-F]*)[pP]([+-]?\d+)$/.exec(digits);
  const [, whole = '', fraction = '', power = ''] = parts ?? [];
  if (!parts || whole + fraction === '') return Number.NaN;
  return Number(BigInt(`0x${whole}${fraction}`)) * 2 ** (Number(power) - 4 * fraction.length);
}
