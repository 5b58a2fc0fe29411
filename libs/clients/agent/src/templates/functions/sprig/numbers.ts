import { NamedText, TemplateError, printed } from '@coffer/go-template';
import type { TemplateFunction, Value } from '@coffer/go-template';
import { giving, of } from '../define.ts';
import type { Functions } from '../define.ts';

/** As lenient as sprig: texts are numbers, and 0 is what is none. */
function floatOf(value: Value): number {
  const text = value instanceof NamedText ? value.text : value;
  if (typeof text === 'boolean') return text ? 1 : 0;
  if (typeof text !== 'string') return typeof text === 'number' || typeof text === 'bigint' ? Number(text) : 0;
  const number = Number(text || 0);
  return Number.isNaN(number) ? 0 : number;
}

export function intOf(value: Value): bigint {
  if (typeof value === 'bigint') return value;
  const text = value instanceof NamedText ? value.text : value;
  if (typeof text === 'string' && /^[+-]?\d+$/.test(text)) return BigInt.asIntN(64, BigInt(text.replace('+', '')));
  const float = typeof text === 'string' && !/^[+-]?\d+\.0*$/.test(text) ? 0 : floatOf(value);
  return Number.isFinite(float) ? BigInt(Math.trunc(float)) : 0n;
}

const whole = (run: (a: bigint, b: bigint) => bigint): TemplateFunction => ({
  parameters: ['any'],
  rest: 'any',
  run: (first, ...others) =>
    others.reduce<bigint>((before, value) => BigInt.asIntN(64, run(before, intOf(value))), intOf(first)),
});

const parts = (run: (a: number, b: number) => number): TemplateFunction => ({
  parameters: ['any'],
  rest: 'any',
  // As decimals: 0.1 and 0.2 are 0.3.
  run: (first, ...others) =>
    others.reduce<number>((before, value) => Number(run(before, floatOf(value)).toPrecision(15)), floatOf(first)),
});

function divided(a: bigint, b: bigint): bigint {
  if (b === 0n) throw new TemplateError('runtime error: integer divide by zero');
  return a / b;
}

const COUNT_MAX = 1_000_000;

function steps(start: number, end: number, step: number): readonly bigint[] {
  if (step === 0 || end - start === 0 || end > start !== step > 0) return [];
  const count = Math.ceil((end - start) / step);
  if (count > COUNT_MAX) throw new TemplateError(`expected at most ${String(COUNT_MAX)} numbers`);
  return Array.from({ length: count }, (_, at) => BigInt(start + at * step));
}

/** As the shell's `seq`: the end, the start and the end, or the start, the step and the end. */
function sequence(...given: readonly Value[]): string {
  const numbers = given.map(Number);
  const [start = 0, end] = [numbers.length === 1 ? 1 : numbers[0], numbers.at(-1)];
  if (end === undefined || numbers.length > 3) return '';
  const direction = end < start ? -1 : 1;
  return steps(start, end + direction, numbers.length === 3 ? (numbers[1] ?? 0) : direction).join(' ');
}

const ofFloats = (run: (...numbers: readonly number[]) => number): TemplateFunction => ({
  parameters: ['any'],
  rest: 'any',
  run: (...values) => run(...values.map(floatOf)),
});

function fromOctal(value: Value): bigint {
  const [, sign, digits] = /^([+-]?)([0-7]{1,21})$/.exec(printed([value])) ?? [];
  return digits === undefined ? 0n : BigInt(`0o${digits}`) * (sign === '-' ? -1n : 1n);
}

const sum = parts((a, b) => a + b);
const biggest = whole((a, b) => (a > b ? a : b));

const NUMBERS: Functions = {
  add: {
    parameters: [],
    rest: 'any',
    run: (...values) => values.reduce<bigint>((total, value) => total + intOf(value), 0n),
  },
  add1: of(['any'], (value) => intOf(value) + 1n),
  add1f: of(['any'], (value) => sum.run(value, 1)),
  addf: sum,
  atoi: of(['string'], (text) => (/^[+-]?\d+$/.test(text) ? intOf(text) : 0n)),
  biggest,
  ceil: of(['any'], (value) => Math.ceil(floatOf(value))),
  div: whole(divided),
  divf: parts((a, b) => a / b),
  float64: of(['any'], floatOf),
  floor: of(['any'], (value) => Math.floor(floatOf(value))),
  int: of(['any'], intOf),
  int64: of(['any'], intOf),
  max: biggest,
  maxf: ofFloats(Math.max),
  min: whole((a, b) => (a < b ? a : b)),
  minf: ofFloats(Math.min),
  mod: whole((a, b) => a - divided(a, b) * b),
  mul: whole((a, b) => a * b),
  mulf: parts((a, b) => a * b),
  round: of(['any', 'int'], (value, places) => {
    const power = 10 ** Number(places);
    const digit = floatOf(value) * power;
    return (digit - Math.trunc(digit) >= 0.5 ? Math.ceil(digit) : Math.floor(digit)) / power;
  }),
  seq: { parameters: [], rest: 'int', run: sequence },
  sub: whole((a, b) => a - b),
  subf: parts((a, b) => a - b),
  toDecimal: of(['any'], fromOctal),
  until: of(['int'], (count) => steps(0, Number(count), count < 0n ? -1 : 1)),
  untilStep: of(['int', 'int', 'int'], (start, end, step) => steps(Number(start), Number(end), Number(step))),
};

/** The type of their results tells: `duration` takes an `int64` alone. */
const GIVE_INT64 = ['add', 'add1', 'biggest', 'div', 'int64', 'max', 'min', 'mod', 'mul', 'sub', 'toDecimal'];

export const SPRIG_NUMBERS: Functions = Object.fromEntries(
  Object.entries(NUMBERS).map(([name, run]) => [name, GIVE_INT64.includes(name) ? giving('int64', run) : run]),
);
