import { GoStruct, TemplateError, fromBytesText, isList, isMap, typeOf } from '@coffer/go-template';
import type { GoList, TemplateFunction, Value } from '@coffer/go-template';
import { catalogQuery } from '../../catalog/question.ts';
import type { Kind } from '../../catalog/question.ts';
import type { AgentWorld } from '../../world.ts';
import { exploded } from './collections.ts';
import { of } from './define.ts';
import type { Functions } from './define.ts';
import type { Look } from './secrets.ts';

const keyOf = ({ fields }: GoStruct): string => String(fields.get('Key'));

function atMostOne(given: GoList): Value {
  if (given.length > 1) throw new TemplateError(`expected at most 1 argument, but got ${String(given.length)}`);
  return given[0];
}

/**
 * Functions that ask Consul or Nomad.
 *
 * @param wait keeps the template from being written, though all its queries have answers
 */
export function catalogFunctions(look: Look, wait: () => void, world: AgentWorld): Functions {
  /** Undefined while there is no answer. */
  const ask = (kind: Kind, text: string): Value => look(catalogQuery(kind, fromBytesText(text), world))?.value;
  const named = (kind: Kind, name: string): Value => (name === '' ? undefined : ask(kind, name));
  const needed = (kind: Kind, name: string): Value => {
    const value = named(kind, name);
    if (value === null) wait();
    return value;
  };
  const filled = (list: Value): Value => {
    if (isList(list) && list.length === 0) wait();
    return list;
  };
  const pairs = (prefix: string, pattern: RegExp): GoList | undefined =>
    (named('keys', prefix) as readonly GoStruct[] | undefined)?.filter((pair) => pattern.test(keyOf(pair)));
  const ofTexts = (run: (texts: readonly string[]) => Value): TemplateFunction => ({
    parameters: [],
    rest: 'string',
    run: (...given) => run(given.map(String)),
  });
  const listed = (kind: Kind): TemplateFunction => ofTexts((texts) => ask(kind, texts.join('')) ?? []);
  const healthy = (kind: Kind): TemplateFunction => ofTexts((texts) => (texts[0] && ask(kind, texts.join('|'))) || []);
  const exists = (kind: Kind): TemplateFunction => of(['string'], (name) => (named(kind, name) ?? null) !== null);
  const variables = (texts: GoList): Value => ask('nomadVarList', String(atMostOne(texts) ?? '')) ?? [];
  const [atTop, noFolder] = [/^[^/]+$/, /[^/]$/];
  return {
    caLeaf: ofTexts(([name = '']) => named('caLeaf', name)),
    caRoots: listed('caRoots'),
    connect: healthy('connect'),
    datacenters: {
      parameters: [],
      rest: 'bool',
      run: (...given) => ask('datacenters', String(atMostOne(given) === true)) ?? [],
    },
    key: of(['string'], (name) => needed('key', name) ?? ''),
    keyExists: exists('keyIfAny'),
    keyOrDefault: of(['string', 'string'], (name, usual) => named('keyIfAny', name) || usual),
    ls: of(['string'], (prefix) => pairs(prefix, atTop) ?? []),
    node: ofTexts((texts) => ask('node', texts.join(''))),
    nodes: listed('nodes'),
    nomadVar: of(['string'], (name) => needed('nomadVar', name.trim()) ?? new Map()),
    nomadVarExists: exists('nomadVarIfAny'),
    nomadVarList: ofTexts(variables),
    nomadVarListSafe: ofTexts((texts) => filled(variables(texts))),
    peerings: listed('peerings'),
    safeLs: of(['string'], (prefix) => filled(pairs(prefix, atTop)) ?? []),
    safeTree: of(['string'], (prefix) => filled(pairs(prefix, noFolder)) ?? []),
    service: healthy('service'),
    services: listed('services'),
    tree: of(['string'], (prefix) => pairs(prefix, noFolder) ?? []),
  };
}

/** @throws TemplateError unless all items have the field */
function having(field: string, list: Value): readonly GoStruct[] {
  const items = list ?? [];
  if (isList(items) && items.every((item) => item instanceof GoStruct && item.fields.has(field)))
    return items as readonly GoStruct[];
  throw new TemplateError(`wrong argument type ${typeOf(list)}: expected a list of Consul whose items have .${field}`);
}

function grouped(items: readonly GoStruct[], namesOf: (item: GoStruct) => GoList): Value {
  const groups = new Map<Value, Value[]>();
  for (const item of items)
    for (const name of namesOf(item)) {
      if (!groups.has(name)) groups.set(name, []);
      groups.get(name)?.push(item);
    }
  return groups;
}

function byKey(list: Value): Value {
  const groups = new Map<Value, Map<Value, Value>>();
  for (const pair of having('Key', list)) {
    const [, top = '', rest] = /^([^/]*)\/(.+)$/s.exec(keyOf(pair)) ?? [];
    if (rest === undefined) continue;
    const below = new GoStruct(pair.type, new Map(pair.fields).set('Key', rest));
    groups.set(top, (groups.get(top) ?? new Map<Value, Value>()).set(rest, below));
  }
  return groups;
}

/** A part of a group's name. With `|int` it has five digits, so that groups sort by number. */
function metaPart({ fields }: GoStruct, wanted: string): string {
  const [meta, name] = [fields.get('ServiceMeta'), wanted.replace(/\|int$/, '')];
  const value = String((isMap(meta) ? meta.get(name) : undefined) ?? '');
  if (name === wanted) return fromBytesText(value || `_no_${name}_`).replace(/[^\w-]/gu, '_');
  if (!/^([-+]?\d+)?$/.test(value)) throw new TemplateError(`expected a whole number in the meta ${name}`);
  const number = BigInt(value);
  return number < 0n ? `-${String(-number).padStart(4, '0')}` : String(number).padStart(5, '0');
}

/** Functions that sort what Consul gave. */
export const GROUPING_FUNCTIONS: Functions = {
  byKey: of(['any'], byKey),
  byMeta: of(['string', 'any'], (names, list) =>
    grouped(having('ServiceMeta', list), (service) => [
      names
        .split(',')
        .map((name) => metaPart(service, name))
        .join('_'),
    ]),
  ),
  byTag: of(['any'], (list) => grouped(having('Tags', list), ({ fields }) => fields.get('Tags') as GoList)),
  explode: of(['any'], (list) =>
    exploded(new Map(having('Key', list).map((pair) => [keyOf(pair), pair.fields.get('Value')]))),
  ),
};
