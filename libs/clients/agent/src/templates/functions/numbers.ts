import { NamedText, TemplateError, typeOf } from '@coffer/go-template';
import type { TemplateFunction, Value } from '@coffer/go-template';
import { giving, of } from './define.ts';
import type { Functions } from './define.ts';

type Numeral = bigint | number;

const INT_BITS = 64;

function numeral(name: string, value: Value): Numeral {
  if (typeof value === 'bigint' || typeof value === 'number') return value;
  const shown = typeof value === 'string' || value instanceof NamedText ? '; convert it with parseInt' : '';
  throw new TemplateError(`${name}: unknown type ${typeOf(value)}${shown}`);
}

/** The second argument is the first operand: so `5 | subtract 2` is 3. Whole numbers stay whole. */
const ofTwo = (
  name: string,
  whole: (a: bigint, b: bigint) => bigint,
  parts: (a: number, b: number) => number,
): TemplateFunction =>
  of(['any', 'any'], (second, first) => {
    const [a, b] = [numeral(name, first), numeral(name, second)];
    if (typeof a === 'number' || typeof b === 'number') return parts(Number(a), Number(b));
    return BigInt.asIntN(INT_BITS, whole(a, b));
  });

function notZero(name: string, b: bigint): bigint {
  if (b === 0n) throw new TemplateError(`${name}: runtime error: integer divide by zero`);
  return b;
}

const choose = (name: string, isBetter: (a: Numeral, b: Numeral) => boolean): TemplateFunction =>
  of(['any', 'any'], (second, first) => {
    const [a, b] = [numeral(name, first), numeral(name, second)];
    return isBetter(a, b) ? a : b;
  });

/**
 * Errors do not show the text, which may be a secret.
 *
 * @param pattern of the texts that are numbers; none at all is 0
 */
const parsedBy = (name: string, pattern: RegExp, parse: (text: string) => Value): TemplateFunction =>
  of(['string'], (text) => {
    if (!pattern.test(text)) throw new TemplateError(`${name}: invalid syntax`);
    return parse(text);
  });

const inRange = (value: bigint, min: bigint, max: bigint): bigint => {
  if (value < min || value > max) throw new TemplateError('value out of range');
  return value;
};

const TRUE = /^(1|t|T|TRUE|true|True)$/;

const PLAIN: Functions = {
  add: ofTwo(
    'add',
    (a, b) => a + b,
    (a, b) => a + b,
  ),
  divide: ofTwo(
    'divide',
    (a, b) => a / notZero('divide', b),
    (a, b) => a / b,
  ),
  maximum: choose('maximum', (a, b) => a > b),
  minimum: choose('minimum', (a, b) => a < b),
  modulo: of(['any', 'any'], (second, first) => {
    const [a, b] = [numeral('modulo', first), numeral('modulo', second)];
    if (typeof a === 'number' || typeof b === 'number') throw new TemplateError('modulo: unknown type float64');
    return a % notZero('modulo', b);
  }),
  multiply: ofTwo(
    'multiply',
    (a, b) => a * b,
    (a, b) => a * b,
  ),
  subtract: ofTwo(
    'subtract',
    (a, b) => a - b,
    (a, b) => a - b,
  ),
  parseBool: parsedBy('parseBool', /^(|0|1|[tTfF]|TRUE|true|True|FALSE|false|False)$/, (text) => TRUE.test(text)),
  parseFloat: parsedBy('parseFloat', /^([+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?)?$/, Number),
  parseInt: parsedBy('parseInt', /^([+-]?\d+)?$/, (text) =>
    inRange(BigInt(text.replace('+', '')), -(2n ** 63n), 2n ** 63n - 1n),
  ),
  parseUint: parsedBy('parseUint', /^\d*$/, (text) => inRange(BigInt(text), 0n, 2n ** 64n - 1n)),
};

export const NUMBER_FUNCTIONS: Functions = Object.fromEntries(
  Object.entries(PLAIN).map(([name, declared]) => [name, giving(name === 'parseUint' ? 'uint64' : 'int64', declared)]),
);
