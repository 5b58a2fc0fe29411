import { toBytesText } from './bytes-text.ts';
import { printed } from './format/print.ts';
import { TemplateError } from './template-error.ts';
import { Complex, GoStruct, TypedMap, typeOf } from './value.ts';
import type { GoList, ParameterType, TemplateFunction, Value } from './value.ts';

type Basic = TypedMap['keyType'];

/** A value of a test as JSON has it. Pointers are what they point to, and whole numbers of all sizes are alike. */
export type Written =
  | null
  | boolean
  | number
  | string
  | Written[]
  | { readonly float: number }
  | { readonly complex: readonly [number, number] }
  | { readonly map: readonly (readonly [Written, Written])[]; readonly types?: readonly [Basic, Basic] }
  | { readonly struct: string; readonly fields: readonly (readonly [string, Written])[] }
  | { readonly shared: string }
  | { readonly other: string };

const of = (parameters: readonly ParameterType[], run: TemplateFunction['run']): TemplateFunction => ({
  parameters,
  run,
});

function fail(): never {
  throw new TemplateError('as the test wants it');
}

const sum = (...numbers: readonly Value[]): bigint => numbers.reduce<bigint>((a, b) => a + (b as bigint), 0n);

/** The functions that the templates of the tables call. */
export const FUNCTIONS: Readonly<Record<string, TemplateFunction>> = {
  add: { parameters: [], rest: 'int', run: sum },
  contains: of(['string', 'string'], (whole, part) => String(whole).includes(String(part))),
  count: of(['int'], (count) => [...'abcdefghijklmnop'.slice(0, Number(count))]),
  dddArg: { parameters: ['int'], rest: 'string', run: (first, ...rest) => `${printed([first, rest])}\n` },
  die: of([], fail),
  echo: of(['any'], (value) => value),
  makemap: {
    parameters: [],
    rest: 'string',
    run: (...texts) => new Map(texts.flatMap((key, at) => (at % 2 === 0 ? [[key, texts[at + 1]] as const] : []))),
  },
  mapOfThree: of([], () => new Map([['three', 3n]])),
  oneArg: of(['string'], (text) => `oneArg=${String(text)}`),
  returnInt: of([], () => 7n),
  stringer: of(['any'], (value) => printed([value])),
  twoArgs: of(['string', 'string'], (a, b) => `twoArgs=${String(a)}${String(b)}`),
  typeOf: of(['any'], typeOf),
  valueString: of(['string'], () => 'value is ignored'),
  vfunc: of(['any', 'any'], () => 'vfunc'),
  zeroArgs: of([], () => 'zeroArgs'),
};

/** The methods of the structures in the tables, by their types. */
const METHODS: Readonly<Record<string, (own: () => GoStruct) => Readonly<Record<string, TemplateFunction>>>> = {
  T: (own) => ({
    Copy: of([], own),
    GetU: of([], () => own().fields.get('U')),
    MAdd: of(['int', '[]interface {}'], (more, list) => (list as GoList).map((item) => sum(item, more))),
    Method0: of([], () => 'M0'),
    Method1: of(['int'], (value) => value),
    Method2: of(['int', 'string'], (number, text) => `Method2: ${String(number)} ${String(text)}`),
    Method3: of(['any'], (value) => `Method3: ${printed([value])}`),
    MyError: of(['bool'], (fails) => (fails ? fail() : false)),
  }),
  U: () => ({ TrueFalse: of(['bool'], (is) => (is ? 'true' : '')) }),
};

/** @param shared values that many rows run on, by their names */
export function valueOf(written: Written, shared: Readonly<Record<string, Written>>): Value {
  const inner = (member: Written): Value => valueOf(member, shared);
  if (typeof written === 'string') return toBytesText(written);
  if (typeof written === 'number') return BigInt(written);
  if (typeof written !== 'object' || written === null) return written;
  if (Array.isArray(written)) return written.map(inner);
  if ('shared' in written) return inner(shared[written.shared] ?? null);
  if ('float' in written) return written.float;
  if ('complex' in written) return new Complex(...written.complex);
  if ('map' in written) {
    const entries = written.map.map(([key, member]) => [inner(key), inner(member)] as const);
    return written.types ? new TypedMap(...written.types, entries) : new Map(entries);
  }
  if ('other' in written) return new GoStruct(written.other, new Map());
  const struct: GoStruct = new GoStruct(
    written.struct,
    new Map(written.fields.map(([name, member]) => [name, inner(member)])),
    new Map(Object.entries(METHODS[written.struct]?.(() => struct) ?? {})),
  );
  return struct;
}
