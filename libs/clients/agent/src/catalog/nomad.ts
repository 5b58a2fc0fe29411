import { TypedMap, sortedEntries } from '@coffer/go-template';
import type { GoStruct, TemplateFunction, Value } from '@coffer/go-template';
import { of, typedList } from '../templates/functions/define.ts';
import { at, entriesOf, int, itemsOf, struct, structOf, text, time, uint } from './shapes.ts';
import type { Reading, Shape } from './shapes.ts';

const nanoTime: Shape = (json) => {
  const nanoseconds = int(json);
  const whole = new Date(Number(nanoseconds / 1_000_000n)).toJSON() as string | null;
  const moment = time(whole?.replace(/\.\d+/, `.${String(nanoseconds % 1_000_000_000n).padStart(9, '0')}`));
  const methods = {
    MarshalJSON: of([], () => String(nanoseconds)),
    String: of([], () => moment.methods.get('String')?.run() ?? ''),
    Time: of([], () => moment),
  };
  return structOf('dependency.nanoTime', {}, methods);
};

const common = struct('', {
  ...{ Namespace: text, Path: text, CreateIndex: uint, ModifyIndex: uint },
  ...{ CreateTime: nanoTime, ModifyTime: nanoTime },
});

const fieldsOf = (json: unknown): Record<string, Value> => Object.fromEntries(common(json).fields);

const metadataOf = (json: unknown): GoStruct =>
  structOf('*dependency.NomadVarMeta', fieldsOf(json), { String: of([], () => text(at(json, 'Path'))) });

/** The items of a variable: a map with methods. Each item prints as its value. */
class Items extends TypedMap {
  readonly type = 'dependency.NomadVarItems';
  readonly methods: ReadonlyMap<string, TemplateFunction>;

  constructor(json: unknown) {
    super('string', 'string', []);
    const plain = new Map(entriesOf(at(json, 'Items')).map(([key, value]) => [text(key), text(value)]));
    const Metadata = of([], () => metadataOf(json));
    const Parent = of([], () =>
      structOf('*dependency.NomadVariable', { ...fieldsOf(json), Items: this }, { Metadata }),
    );
    for (const [Key, Value] of plain) {
      const own = { MarshalJSON: of([], () => JSON.stringify(Value)), String: of([], () => Value) };
      this.set(Key, structOf('dependency.NomadVarItem', { Key, Value }, { ...own, Metadata, Parent }));
    }
    const pairs = sortedEntries(plain);
    const column = (place: 0 | 1): Value[] => pairs.map((pair) => pair[place]);
    const methods = {
      ItemsMap: of([], () => new Map(plain)),
      Keys: of([], () => typedList('[]string', column(0))),
      Tuples: of([], () => pairs.map(([K, V]) => structOf('struct { K string; V string }', { K, V }))),
      Values: of([], () => typedList('[]string', column(1))),
    };
    this.methods = new Map(Object.entries({ ...methods, Metadata, Parent }));
  }
}

const variable: Reading = {
  place: ({ name }) => [`var/${name.replace(/\/+$/, '')}`],
  value: (json) => (json === null ? null : new Items(json)),
};

/** @see https://developer.hashicorp.com/nomad/api-docs/variables */
export const NOMAD = {
  nomadVar: { ...variable, isNeeded: true },
  nomadVarIfAny: variable,
  nomadVarList: { place: ({ name }) => ['vars', { prefix: name }], value: (json) => itemsOf(json).map(metadataOf) },
} satisfies Record<string, Reading>;
