import { TemplateError } from '../template-error.ts';
import { Complex, GoStruct, NamedText, SizedInt, TypedNil, typeOf, untyped } from '../value.ts';
import type { TemplateFunction, Value } from '../value.ts';

type Basic = boolean | bigint | number | string;

/** What can be compared by value; undefined for all else. */
function basic(value: Value): Basic | undefined {
  if (value instanceof NamedText) return value.text;
  if (value instanceof SizedInt) return value.value;
  return typeof value === 'object' || value === undefined ? undefined : value;
}

const isNil = (value: Value): boolean => value === undefined || value === null;

function isEqual(a: Value, b: Value): boolean {
  if (a instanceof Complex && b instanceof Complex) return a.real === b.real && a.imaginary === b.imaginary;
  const [left, right] = [basic(a), basic(b)];
  if (typeof left !== typeof right || a instanceof Complex || b instanceof Complex) {
    if (isNil(a) || isNil(b)) return false;
    throw new TemplateError(`incompatible types for comparison: ${typeOf(a)} and ${typeOf(b)}`);
  }
  if (left !== undefined) return left === right;
  if (isNil(a) || isNil(b)) return isNil(untyped(a)) && isNil(untyped(b));
  return isSame(a, b);
}

/** Pointers, lists, maps, functions or structures, by how the name of the type begins. */
const kindOf = (value: Value): string => /^(\*|\[|map\[|func\()?/.exec(typeOf(value))?.[0] ?? '';

/** Of two values that are neither basic nor the nil without a type. */
function isSame(a: Value, b: Value): boolean {
  if (kindOf(a) !== kindOf(b)) throw new TemplateError(`non-comparable types ${typeOf(a)} and ${typeOf(b)}`);
  if (a instanceof TypedNil || b instanceof TypedNil) return a instanceof TypedNil && b instanceof TypedNil;
  if (!(a instanceof GoStruct && b instanceof GoStruct)) throw new TemplateError(`non-comparable type ${typeOf(b)}`);
  if (kindOf(a) === '*') return a === b;
  return a.type === b.type && [...a.fields].every(([name, member]) => isEqual(member, b.fields.get(name)));
}

function isLess(a: Value, b: Value): boolean {
  const [left, right] = [basic(a), basic(b)];
  if (left === undefined || right === undefined) throw new TemplateError('invalid type for comparison');
  if (typeof left !== typeof right)
    throw new TemplateError(`incompatible types for comparison: ${typeOf(a)} and ${typeOf(b)}`);
  if (typeof left === 'boolean') throw new TemplateError('invalid type for comparison');
  return left < right;
}

const two = (run: (a: Value, b: Value) => boolean): TemplateFunction => ({
  parameters: ['any', 'any'],
  seesTypes: true,
  run,
});

/** `eq a b c` asks whether a is one of the others. */
const eq: TemplateFunction = {
  parameters: ['any'],
  rest: 'any',
  seesTypes: true,
  run(first, ...others) {
    if (others.length === 0) throw new TemplateError('missing argument for comparison');
    return others.some((other) => isEqual(first, other));
  },
};

export const COMPARISONS: Readonly<Record<string, TemplateFunction>> = {
  eq,
  ne: two((a, b) => !isEqual(a, b)),
  lt: two(isLess),
  le: two((a, b) => isLess(a, b) || isEqual(a, b)),
  gt: two((a, b) => !isLess(a, b) && !isEqual(a, b)),
  ge: two((a, b) => !isLess(a, b)),
};
