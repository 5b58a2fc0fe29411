import {
  GoStruct,
  NamedText,
  TemplateError,
  isList,
  isMap,
  isTrue,
  sortedEntries,
  typeOf,
  untyped,
} from '@coffer/go-template';
import type { GoMap, TemplateFunction, Value } from '@coffer/go-template';
import { of } from './define.ts';
import type { Functions } from './define.ts';
import { NUMBER_FUNCTIONS } from './numbers.ts';

/** Whether a list has a value, or a text a part. Values of two types are never the same. */
function has(whole: Value, part: Value): boolean {
  if (isList(whole)) return whole.some((item) => isSame(item, part));
  if (typeof whole === 'string') return typeof part === 'string' && whole.includes(part);
  return false;
}

function isSame(a: Value, b: Value): boolean {
  if (a instanceof NamedText && b instanceof NamedText) return a.text === b.text;
  // Lists, maps and truths are never found.
  return typeof a !== 'object' && typeof a !== 'boolean' && a !== undefined && a === b;
}

/** @param decides whether a value is there, and the result where one is so */
const some = (decides: boolean, result: boolean): TemplateFunction => ({
  parameters: ['[]interface {}', 'any'],
  run: (values, whole) => (isList(values) && values.some((value) => has(whole, value) === decides) ? result : !result),
});

/** `a/b/c` becomes maps within maps. */
export function exploded(map: GoMap): Value {
  const result = new Map<Value, Value>();
  for (const [key, value] of sortedEntries(map)) {
    const names = String(key).split('/');
    const last = names.pop() ?? '';
    let inner = result;
    for (const name of names) {
      const next = inner.get(name) ?? new Map<Value, Value>();
      if (!isMap(next)) throw new TemplateError(`not a map: ${JSON.stringify(name)} has a value already`);
      inner.set(name, next);
      inner = next as Map<Value, Value>;
    }
    if (last !== '') inner.set(last, value);
  }
  return result;
}

/**
 * Puts the members of the second map into the first one itself, as in Go: a template may throw the result away. A
 * member of the first stays, unless it is empty or overridden.
 */
function merged(first: GoMap, second: GoMap, overrides: boolean): GoMap {
  const result = first as Map<Value, Value>;
  for (const [key, value] of second) {
    const known = result.get(key);
    if (isMap(known) && isMap(value)) result.set(key, merged(known, value, overrides));
    else if (overrides || (value !== null && !isTrue(known))) result.set(key, value);
  }
  return result;
}

const MAP = 'map[string]interface {}';

const mergeBy = (overrides: boolean): TemplateFunction => ({
  parameters: [MAP, MAP],
  run: (first, second) => merged(first as GoMap, second as GoMap, overrides),
});

const LOOP_MAX = 1_000_000n;

/** `loop 3` counts 0, 1, 2; `loop 2 5` counts 2, 3, 4. */
function loop(...bounds: readonly Value[]): Value {
  if (bounds.length === 0 || bounds.length > 2)
    throw new TemplateError(`loop: wrong number of arguments, expected 1 or 2, but got ${String(bounds.length)}`);
  const numbers = bounds.map((bound) => {
    if (typeof bound === 'bigint') return bound;
    const text = bound instanceof NamedText ? bound.text : bound;
    if (typeof text !== 'string') throw new TemplateError(`loop: bad argument type: ${typeOf(bound)}`);
    return untyped(NUMBER_FUNCTIONS.parseInt?.run(text)) as bigint;
  });
  const [start, end] = numbers.length === 1 ? [0n, numbers[0] ?? 0n] : [numbers[0] ?? 0n, numbers[1] ?? 0n];
  if (end - start > LOOP_MAX) throw new TemplateError(`loop: expected at most ${String(LOOP_MAX)} iterations`);
  return Array.from({ length: Math.max(Number(end - start), 0) }, (_, at) => start + BigInt(at));
}

/** Keeps values from one part of a template for another. */
export function scratchPad(): GoStruct {
  const values = new Map<string, Value>();
  const set = (key: string, value: Value, overrides: boolean): Value => {
    if (overrides || !values.has(key)) values.set(key, value);
    return '';
  };
  const setIn = (key: string, name: string, value: Value, overrides: boolean): Value => {
    const map = values.get(key) ?? new Map<Value, Value>();
    if (!isMap(map)) throw new TemplateError(`${JSON.stringify(key)} is not a map`);
    values.set(key, overrides || !map.has(name) ? new Map([...map, [name, value]]) : map);
    return '';
  };
  const methods: Functions = {
    Key: of(['string'], (key) => values.has(key)),
    Get: of(['string'], (key) => values.get(key) ?? null),
    Set: of(['string', 'any'], (key, value) => set(key, value, true)),
    SetX: of(['string', 'any'], (key, value) => set(key, value, false)),
    MapSet: of(['string', 'string', 'any'], (key, name, value) => setIn(key, name, value, true)),
    MapSetX: of(['string', 'string', 'any'], (key, name, value) => setIn(key, name, value, false)),
    MapValues: of(['string'], (key) => {
      const map = values.get(key);
      return isMap(map) ? sortedEntries(map).map(([, value]) => value) : null;
    }),
  };
  return new GoStruct('*template.Scratch', new Map(), new Map(Object.entries(methods)));
}

export const COLLECTION_FUNCTIONS: Functions = {
  contains: of(['any', 'any'], (part, whole) => has(whole, part)),
  containsAll: some(false, false),
  containsAny: some(true, true),
  containsNone: some(true, false),
  containsNotAll: some(false, true),
  explodeMap: { parameters: [MAP], run: (map) => exploded(map as GoMap) },
  in: of(['any', 'any'], has),
  loop: { parameters: [], rest: 'any', run: loop },
  mergeMap: mergeBy(false),
  mergeMapWithOverride: mergeBy(true),
};
