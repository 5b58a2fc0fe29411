/** The values and functions that the test tables of Go's templates run on, for our engine. */
import {
  Complex,
  GoFunction,
  GoIterator,
  GoStruct,
  GoTemplate,
  SizedInt,
  TemplateError,
  TypedMap,
  TypedNil,
  printed,
  toBytesText,
  typeOf,
} from '../../libs/base/go-template/dist/index.js';

const of = (parameters, run) => ({ parameters, run });
const sum = (...numbers) => numbers.reduce((a, b) => a + b, 0n);
const joined = (texts) => `<${texts.join('+')}>`;

function fail() {
  throw new TemplateError('as the test wants it');
}

export const FUNCTIONS = {
  add: { parameters: [], rest: 'int', run: sum },
  contains: of(['string', 'string'], (whole, part) => whole.includes(part)),
  count: of(['int'], (count) => [...'abcdefghijklmnop'.slice(0, Number(count))]),
  dddArg: { parameters: ['int'], rest: 'string', run: (first, ...rest) => `${printed([first, rest])}\n` },
  die: of([], fail),
  echo: of(['any'], (value) => value),
  makemap: {
    parameters: [],
    rest: 'string',
    run: (...texts) => new Map(texts.flatMap((key, at) => (at % 2 === 0 ? [[key, texts[at + 1]]] : []))),
  },
  mapOfThree: of([], () => new Map([['three', 3n]])),
  oneArg: of(['string'], (text) => `oneArg=${text}`),
  returnInt: of([], () => 7n),
  stringer: of(['any'], (value) => printed([value])),
  twoArgs: of(['string', 'string'], (a, b) => `twoArgs=${a}${b}`),
  typeOf: of(['any'], typeOf),
  valueString: of(['string'], () => 'value is ignored'),
  vfunc: of(['any', 'any'], () => 'vfunc'),
  zeroArgs: of([], () => 'zeroArgs'),
};

/** Functions in fields, by their names. No template can call the others: they panic, or give back too much or nothing. */
const FIELDS = {
  BinaryFunc: of(['string', 'string'], (a, b) => `[${a}=${b}]`),
  ErrFunc: of([], () => 'bla'),
  NilOKFunc: of(['any'], (pointer) => (pointer ?? null) === null),
  VariadicFunc: { parameters: [], rest: 'string', run: (...texts) => joined(texts) },
  VariadicFuncInt: { parameters: ['int'], rest: 'string', run: (first, ...texts) => `${first}=${joined(texts)}` },
};

/** By the types that have them. */
const METHODS = {
  '*template.T': (own) => ({
    Copy: of([], own),
    GetU: of([], () => own().fields.get('U')),
    MAdd: of(['int', '[]interface {}'], (more, list) => list.map((item) => sum(item, more))),
    Method0: of([], () => 'M0'),
    Method1: of(['int'], (value) => value),
    Method2: of(['int', 'string'], (number, text) => `Method2: ${number} ${text}`),
    Method3: of(['any'], (value) => `Method3: ${printed([value])}`),
    MyError: of(['bool'], (fails) => (fails ? fail() : false)),
  }),
  '*template.U': () => ({ TrueFalse: of(['bool'], (is) => (is ? 'true' : '')) }),
};

const methodsOf = ({ type, prints }, own) =>
  new Map(Object.entries({ ...METHODS[type]?.(own), ...(prints ? { String: of([], () => prints) } : {}) }));

/** `slice` alone makes a list that has room behind its end. */
function beginningOf(members, length) {
  let list;
  const keep = of(['any'], (value) => (list = value));
  new GoTemplate(`{{ slice . 0 ${length} | keep }}`, { functions: ['keep'] }).run(members, {
    functions: [['keep', keep]],
  });
  return list;
}

const KINDS = {
  complex: ({ parts }) => new Complex(...parts),
  function: ({ type, field }) => new GoFunction(type, FIELDS[field] ?? of([], fail)),
  int: ({ type, digits }) => (type === 'int' ? BigInt(digits) : new SizedInt(type, BigInt(digits))),
  iterator: ({ type, width, turns }) =>
    new GoIterator(
      type,
      width,
      turns.map((turn) => turn.map(valueOf)),
    ),
  list: ({ members, length }) => beginningOf(members.map(valueOf), length),
  map({ type, entries }) {
    // Go makes an index fit the size of the keys.
    const pairs = entries.map(([key, member]) => [key.digits ? BigInt(key.digits) : valueOf(key), valueOf(member)]);
    const [, keys, members] = /^map\[(string|int)\](string|int)$/.exec(type.replace(/u?int\d+/, 'int')) ?? [];
    return keys ? new TypedMap(keys, members, pairs) : new Map(pairs);
  },
  nil: (written) => new TypedNil(written.type, methodsOf(written, fail)),
  struct(written) {
    const fields = new Map(written.fields.map(([name, member]) => [name, valueOf(member)]));
    const struct = new GoStruct(
      written.type,
      fields,
      methodsOf(written, () => struct),
    );
    return struct;
  },
};

/** @param written as `go-templates/_tables/template.go` writes a value */
export function valueOf(written) {
  if (typeof written === 'string') return toBytesText(written);
  return typeof written === 'object' && written !== null ? KINDS[written.kind](written) : written;
}
