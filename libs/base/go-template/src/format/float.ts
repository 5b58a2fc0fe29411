import { binaryText, hexText } from './binary-float.ts';
import { digitsOf, rounded, shortest } from './digits.ts';
import type { Digits } from './digits.ts';

export type FloatVerb = 'b' | 'e' | 'E' | 'f' | 'g' | 'G' | 'x' | 'X';

/** `%g` without a precision writes the exponent from seven digits on. */
const EXPONENT_MAX = 6;
const EXPONENT_MIN = -4;

/**
 * A number as Go's `strconv.FormatFloat` writes it.
 *
 * @param precision digits; -1 for the fewest that tell the number apart from all others
 * @see https://pkg.go.dev/strconv#FormatFloat
 */
export function floatText(value: number, verb: FloatVerb, precision: number): string {
  if (Number.isNaN(value)) return 'NaN';
  if (!Number.isFinite(value)) return value > 0 ? '+Inf' : '-Inf';
  const sign = value < 0 || Object.is(value, -0) ? '-' : '';
  return sign + sizeText(Math.abs(value), verb, precision);
}

function sizeText(size: number, verb: FloatVerb, precision: number): string {
  switch (verb) {
    case 'b':
      return binaryText(size);
    case 'x':
      return hexText(size, precision);
    case 'X':
      return hexText(size, precision).toUpperCase();
    case 'f':
      return fixed(size, precision);
    case 'e':
    case 'E':
      return exponential(precision < 0 ? shortest(size) : rounded(digitsOf(size), precision + 1), precision, verb);
    case 'g':
    case 'G':
      return general(size, precision, verb === 'g' ? 'e' : 'E');
  }
}

function fixed(size: number, precision: number): string {
  if (precision < 0) return plainText(shortest(size));
  const exact = digitsOf(size);
  const text = plainText(rounded(exact, exact.exponent + 1 + precision));
  const [whole = '0', fraction = ''] = text.split('.');
  return precision === 0 ? whole : `${whole}.${fraction.padEnd(precision, '0')}`;
}

/** Digits with the point in its place. */
function plainText({ digits, exponent }: Digits): string {
  if (exponent < 0) return `0.${'0'.repeat(-exponent - 1)}${digits}`;
  const whole = digits.slice(0, exponent + 1).padEnd(exponent + 1, '0');
  const fraction = digits.slice(exponent + 1);
  return fraction === '' ? whole : `${whole}.${fraction}`;
}

function exponential({ digits, exponent }: Digits, precision: number, letter: 'e' | 'E'): string {
  const fraction = digits.slice(1).padEnd(precision, '0');
  const size = String(Math.abs(exponent)).padStart(2, '0');
  return `${digits.slice(0, 1)}${fraction === '' ? '' : `.${fraction}`}${letter}${exponent < 0 ? '-' : '+'}${size}`;
}

/** The exponent is written where the number would get long. */
function general(size: number, precision: number, letter: 'e' | 'E'): string {
  const count = precision === 0 ? 1 : precision;
  const short = count < 0 ? shortest(size) : rounded(digitsOf(size), count);
  const { digits, exponent } = short;
  const wanted = count > digits.length && digits.length >= exponent + 1 ? digits.length : count;
  const isPlain = exponent >= EXPONENT_MIN && exponent < (count < 0 ? EXPONENT_MAX : wanted);
  return size === 0 || isPlain ? plainText(short) : exponential(short, 0, letter);
}
