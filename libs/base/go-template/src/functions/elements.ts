import { TemplateError } from '../template-error.ts';
import { NamedText, isList, isMap, keyTypeOf, missingIn, typeOf, untyped, zeroOf } from '../value.ts';
import type { GoList, GoMap, TemplateFunction, Value } from '../value.ts';

/** @param last the largest that is accepted */
function indexOf(value: Value, last: number): number {
  if (value === undefined || value === null) throw new TemplateError('cannot index slice/array with nil');
  if (typeof value !== 'bigint') throw new TemplateError(`cannot index slice/array with type ${typeOf(value)}`);
  if (value < 0n || value > last) throw new TemplateError(`index out of range: ${String(value)}`);
  return Number(value);
}

/** @param missing gives the value for a key that a map lacks */
function elementOf(item: Value, index: Value, missing: (map: GoMap) => Value): Value {
  if (untyped(item) === null || item === undefined) throw new TemplateError('index of nil pointer');
  if (isMap(item)) {
    const keyType = keyTypeOf(item);
    if (typeOf(index) !== keyType) throw new TemplateError(`value has type ${typeOf(index)}; should be ${keyType}`);
    return item.has(index) ? (item.get(index) ?? zeroOf(item)) : missing(item);
  }
  const text = item instanceof NamedText ? item.text : item;
  if (typeof text !== 'string' && !isList(text)) throw new TemplateError(`can't index item of type ${typeOf(item)}`);
  const at = indexOf(index, text.length - 1);
  return typeof text === 'string' ? BigInt(text.charCodeAt(at)) : text[at];
}

const indexWith = (missing: (map: GoMap) => Value): TemplateFunction => ({
  parameters: ['any'],
  rest: 'any',
  run(item, ...indexes) {
    if (item === undefined || item === null) throw new TemplateError('index of untyped nil');
    return indexes.reduce<Value>((inner, index) => elementOf(inner, index, missing), item);
  },
});

/** `index` for a run that `rejectsMissing`. */
export const INDEX_WITH_MISSING = indexWith(missingIn);

/** A part of a list with all that lay behind it: another `slice` reaches as far, as in Go. */
const ROOMS = new WeakMap<GoList, GoList>();

/** `slice x 1 2` is x[1:2]. */
const slice: TemplateFunction = {
  parameters: ['any'],
  rest: 'any',
  run(item, ...indexes) {
    if (item === undefined || item === null) throw new TemplateError('slice of untyped nil');
    if (indexes.length > 3) throw new TemplateError(`too many slice indexes: ${String(indexes.length)}`);
    const whole = item instanceof NamedText ? item.text : item;
    if (typeof whole !== 'string' && !isList(whole))
      throw new TemplateError(`can't slice item of type ${typeOf(item)}`);
    if (typeof whole === 'string' && indexes.length === 3) throw new TemplateError('cannot 3-index slice a string');
    const all = typeof whole === 'string' ? whole : (ROOMS.get(whole) ?? whole);
    const [from = 0, to = whole.length, room = all.length] = indexes.map((value) => indexOf(value, all.length));
    if (from > to) throw new TemplateError(`invalid slice index: ${String(from)} > ${String(to)}`);
    if (to > room) throw new TemplateError(`invalid slice index: ${String(to)} > ${String(room)}`);
    if (typeof all === 'string') return all.slice(from, to);
    const part = all.slice(from, to);
    if (to < room) ROOMS.set(part, all.slice(from, room));
    return part;
  },
};

const len: TemplateFunction = {
  parameters: ['any'],
  run(item) {
    if (item === null) throw new TemplateError('len of nil pointer');
    if (typeof item === 'string' || isList(item)) return BigInt(item.length);
    if (item instanceof NamedText) return BigInt(item.text.length);
    if (isMap(item)) return BigInt(item.size);
    throw new TemplateError(`len of type ${typeOf(item)}`);
  },
};

export const ELEMENTS: Readonly<Record<string, TemplateFunction>> = { index: indexWith(zeroOf), slice, len };
