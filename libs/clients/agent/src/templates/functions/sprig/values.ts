import { GoStruct, NamedText, TemplateError, isList, isMap, isTrue, sortedEntries, typeOf } from '@coffer/go-template';
import type { GoList, GoMap, TemplateFunction, Value } from '@coffer/go-template';
import { COLLECTION_FUNCTIONS } from '../collections.ts';
import { of } from '../define.ts';
import type { Functions } from '../define.ts';
import { jsonOf } from '../documents.ts';
import { ENCODING_FUNCTIONS } from '../encoding.ts';
import { textOf, textsOf } from './text.ts';
import { byMustNames } from './must-names.ts';
import { intOf } from './numbers.ts';

const MAP = 'map[string]interface {}';
const isEmpty = (value: Value): boolean => !isTrue(value);

function listOf(name: string, value: Value): GoList {
  if (isList(value)) return value;
  throw new TemplateError(`${name}: expected a list, got ${typeOf(value)}`);
}

/** A function of one list. */
const ofList = (name: string, run: (list: GoList) => Value): TemplateFunction =>
  of(['any'], (value) => run(listOf(name, value)));

function isSame(a: Value, b: Value): boolean {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return (a ?? null) === (b ?? null);
  return (
    // Not all lists of texts know their type.
    (typeOf(a) === typeOf(b) || (isList(a) && isList(b))) &&
    jsonOf(a, { isPretty: false, safeFor: 'plain' }) === jsonOf(b, { isPretty: false, safeFor: 'plain' })
  );
}

const has = (list: GoList, value: Value): boolean => list.some((item) => isSame(item, value));

const ofMap = (run: (map: GoMap, names: readonly string[]) => Value): TemplateFunction => ({
  parameters: [MAP],
  rest: 'string',
  run: (map, ...names) => run(map as GoMap, names.map(String)),
});

/** `set` changes the map itself: a template throws its result away. */
function put(map: GoMap, name: string, value: Value): Value {
  (map as Map<Value, Value>).set(name, value);
  return map;
}

function dig(...given: readonly Value[]): Value {
  const map = given.at(-1);
  const usual = given.at(-2);
  const names = given.slice(0, -2);
  if (names.length === 0) throw new TemplateError('dig: expected names, a default and a map');
  let inner: Value = map;
  for (const name of names) {
    if (!isMap(inner)) throw new TemplateError(`dig: expected a map, got ${typeOf(inner)}`);
    if (!inner.has(name)) return usual;
    inner = inner.get(name);
  }
  return inner;
}

const merged = (name: 'mergeMap' | 'mergeMapWithOverride'): TemplateFunction => ({
  parameters: [MAP],
  rest: MAP,
  run: (first, ...others) => others.reduce((before, other) => COLLECTION_FUNCTIONS[name]?.run(before, other), first),
});

const LISTS: Functions = {
  append: of(['any', 'any'], (list, value) => [...listOf('append', list), value]),
  compact: ofList('compact', (list) => list.filter((item) => !isEmpty(item))),
  first: ofList('first', (list) => list[0] ?? null),
  has: of(['any', 'any'], (value, list) => list !== null && list !== undefined && has(listOf('has', list), value)),
  initial: ofList('initial', (list) => list.slice(0, -1)),
  last: ofList('last', (list) => list.at(-1) ?? null),
  prepend: of(['any', 'any'], (list, value) => [value, ...listOf('prepend', list)]),
  push: of(['any', 'any'], (list, value) => [...listOf('push', list), value]),
  rest: ofList('rest', (list) => list.slice(1)),
  reverse: ofList('reverse', (list) => list.toReversed()),
  uniq: ofList('uniq', (list) => list.filter((item, at) => !has(list.slice(0, at), item))),
  without: {
    parameters: ['any'],
    rest: 'any',
    run: (list, ...omitted) => listOf('without', list).filter((item) => !has(omitted, item)),
  },
};

const json = (isPretty: boolean, safeFor: 'html' | 'plain'): TemplateFunction =>
  of(['any'], (value) => jsonOf(value, { isPretty, safeFor }));

/** Sprig gives nil for what is no JSON; `mustFromJson` fails. */
function jsonOrNil(text: string): Value {
  try {
    return text === '' ? null : ENCODING_FUNCTIONS.parseJSON?.run(text);
  } catch (error) {
    if (error instanceof TemplateError) return null;
    throw error;
  }
}

function chunks(size: bigint, value: Value): Value {
  const list = listOf('chunk', value);
  if (size < 1n) throw new TemplateError('chunk: expected a size of at least 1');
  const length = Number(size);
  return Array.from({ length: Math.ceil(list.length / length) }, (_, at) => list.slice(at * length, (at + 1) * length));
}

function sliced(value: Value, ...bounds: readonly Value[]): Value {
  const list = listOf('slice', value);
  if (list.length === 0) return null;
  const [from = 0, to = list.length] = bounds.map((bound) => Number(intOf(bound)));
  if (from < 0 || from > to || to > list.length) throw new TemplateError('slice: index out of range');
  return list.slice(from, to);
}

function copied(value: Value): Value {
  if (isList(value)) return value.map(copied);
  return isMap(value) ? new Map([...value].map(([key, member]) => [key, copied(member)])) : value;
}

/** These have a second name, too. */
const OTHERS: Functions = {
  chunk: of(['int', 'any'], chunks),
  deepCopy: of(['any'], copied),
  merge: merged('mergeMap'),
  mergeOverwrite: merged('mergeMapWithOverride'),
  slice: { parameters: ['any'], rest: 'any', run: sliced },
  toJson: json(false, 'html'),
  toPrettyJson: json(true, 'html'),
  toRawJson: json(false, 'plain'),
};

export const SPRIG_VALUES: Functions = {
  ...OTHERS,
  ...byMustNames(OTHERS),
  ...LISTS,
  ...byMustNames(LISTS),
  all: { parameters: [], rest: 'any', run: (...values) => !values.some(isEmpty) },
  any: { parameters: [], rest: 'any', run: (...values) => !values.every(isEmpty) },
  coalesce: { parameters: [], rest: 'any', run: (...values) => values.find((value) => !isEmpty(value)) ?? null },
  concat: { parameters: [], rest: 'any', run: (...lists) => lists.flatMap((list) => listOf('concat', list)) },
  deepEqual: of(['any', 'any'], isSame),
  default: {
    parameters: ['any'],
    rest: 'any',
    run: (usual, ...[given]) => (isEmpty(given) ? usual : given),
  },
  dict: {
    parameters: [],
    rest: 'any',
    run: (...given) =>
      new Map(
        given.flatMap((key, at) => (at % 2 === 0 ? [[textOf(key), at + 1 < given.length ? given[at + 1] : '']] : [])),
      ),
  },
  dig: { parameters: [], rest: 'any', run: dig },
  empty: of(['any'], isEmpty),
  fail: of(['string'], (text) => {
    throw new TemplateError(text);
  }),
  fromJson: of(['string'], jsonOrNil),
  get: ofMap((map, [name = '']) => map.get(name) ?? ''),
  hasKey: ofMap((map, [name = '']) => map.has(name)),
  keys: {
    parameters: [],
    rest: MAP,
    run: (...maps) => maps.flatMap((map) => sortedEntries(map as GoMap).map(([key]) => key)),
  },
  kindIs: of(['string', 'any'], (kind, value) => kindOf(value) === kind),
  kindOf: of(['any'], kindOf),
  list: { parameters: [], rest: 'any', run: (...values) => values },
  mustFromJson: ENCODING_FUNCTIONS.parseJSON as TemplateFunction,
  omit: ofMap((map, names) => new Map([...map].filter(([key]) => !names.includes(String(key))))),
  pick: ofMap((map, names) => new Map([...map].filter(([key]) => names.includes(String(key))))),
  pluck: {
    parameters: ['string'],
    rest: MAP,
    run: (name, ...maps) => maps.flatMap((map) => ((map as GoMap).has(name) ? [(map as GoMap).get(name)] : [])),
  },
  set: { parameters: [MAP, 'string', 'any'], run: (map, name, value) => put(map as GoMap, String(name), value) },
  sortAlpha: of(['any'], (list) => [...textsOf(list)].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0))),
  ternary: { parameters: ['any', 'any', 'bool'], run: (whenTrue, whenFalse, isSo) => (isSo ? whenTrue : whenFalse) },
  tuple: { parameters: [], rest: 'any', run: (...values) => values },
  typeIs: { ...of(['string', 'any'], (type, value) => typeOf(value) === type), seesTypes: true },
  typeIsLike: {
    ...of(['string', 'any'], (type, value) => [type, `*${type}`].includes(typeOf(value))),
    seesTypes: true,
  },
  typeOf: { ...of(['any'], typeOf), seesTypes: true },
  unset: ofMap((map, [name = '']) => {
    (map as Map<Value, Value>).delete(name);
    return map;
  }),
  values: { parameters: [MAP], run: (map) => sortedEntries(map as GoMap).map(([, value]) => value) },
};

function kindOf(value: Value): string {
  if (value === null || value === undefined) return 'invalid';
  if (isList(value)) return 'slice';
  if (isMap(value)) return 'map';
  if (value instanceof NamedText) return 'string';
  return value instanceof GoStruct ? 'ptr' : typeOf(value);
}
