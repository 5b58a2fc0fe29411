/**
 * A value of Go's, within templates. `undefined` is no value at all (Go prints `<no value>`), `null` is `nil`. Whole
 * numbers are `bigint`, others `number`. Texts are bytes (`toBytesText`).
 */
export type Value =
  | undefined
  | null
  | boolean
  | bigint
  | number
  | string
  | NamedText
  | SizedInt
  | Complex
  | GoList
  | GoMap
  | GoStruct
  | TypedNil
  | GoFunction
  | GoIterator;

export type GoList = readonly Value[];
export type GoMap = ReadonlyMap<Value, Value>;

/** A text of a type of its own, such as `json.Number`. */
export class NamedText {
  readonly type: string;
  readonly text: string;

  constructor(type: string, text: string) {
    this.type = type;
    this.text = text;
  }
}

/** A whole number of another type than `int`, such as `int64`. */
export class SizedInt {
  readonly type: string;
  readonly value: bigint;

  constructor(type: string, value: bigint) {
    this.type = type;
    this.value = value;
  }
}

/** What a constant such as `1+2i` stands for. */
export class Complex {
  readonly real: number;
  readonly imaginary: number;

  constructor(real: number, imaginary: number) {
    this.real = real;
    this.imaginary = imaginary;
  }
}

const ZEROS = { string: '', int: 0n } as const;

/** A map whose members have one type, such as `map[string]string`. A missing key has the zero of that type. */
export class TypedMap extends Map<Value, Value> {
  readonly keyType: keyof typeof ZEROS;
  readonly memberType: keyof typeof ZEROS;

  constructor(keyType: keyof typeof ZEROS, memberType: keyof typeof ZEROS, entries: Iterable<readonly [Value, Value]>) {
    super(entries);
    this.keyType = keyType;
    this.memberType = memberType;
  }
}

/** What may be given to a function, and what a text, number or list in its place must be. */
export type ParameterType =
  'string' | 'int' | 'float64' | 'bool' | '[]interface {}' | 'map[string]interface {}' | 'any';

/** A function of templates. */
export interface TemplateFunction {
  readonly parameters: readonly ParameterType[];
  /** The type of all further arguments; without it there may be none. */
  readonly rest?: ParameterType;
  /** Without it a function gets a `SizedInt` as a bigint, and a `TypedNil` as null. */
  readonly seesTypes?: boolean;
  /** It tests its arguments or chooses among them, so it may get a `MissingValue`, as null. */
  readonly acceptsMissing?: boolean;
  /** @throws TemplateError */
  run(...given: readonly Value[]): Value;
}

/**
 * A structure: its fields, in their order, and functions under further names. It prints itself by a method `String`.
 * With a `*` before its type it is a pointer, which equals itself alone.
 */
export class GoStruct {
  readonly type: string;
  readonly fields: ReadonlyMap<string, Value>;
  readonly methods: ReadonlyMap<string, TemplateFunction>;

  constructor(
    type: string,
    fields: ReadonlyMap<string, Value>,
    methods: ReadonlyMap<string, TemplateFunction> = new Map(),
  ) {
    this.type = type;
    this.fields = fields;
    this.methods = methods;
  }
}

/** A pointer or a map that is nil. It prints as `<nil>`, and has the methods of its type. */
export class TypedNil {
  readonly type: string;
  readonly methods: ReadonlyMap<string, TemplateFunction>;

  constructor(type: string, methods: ReadonlyMap<string, TemplateFunction> = new Map()) {
    this.type = type;
    this.methods = methods;
  }
}

/**
 * What a map gives for a key that it lacks, in a run that `rejectsMissing`. A template may test it, or replace it with
 * a default, but not print it.
 */
export class MissingValue extends TypedNil {
  /** Undefined if the template computed it: it may then be a secret. */
  readonly key: string | undefined;

  constructor(key?: string) {
    super('interface {}');
    this.key = key;
  }
}

/** A function as a value, for `call`. */
export class GoFunction {
  readonly type: string;
  readonly declared: TemplateFunction;

  constructor(type: string, declared: TemplateFunction) {
    this.type = type;
    this.declared = declared;
  }
}

/** `iter.Seq` and `iter.Seq2`, for `range`. */
export class GoIterator {
  readonly type: string;
  /** How many values each turn has. */
  readonly width: 1 | 2;
  readonly turns: Iterable<GoList>;

  constructor(type: string, width: 1 | 2, turns: Iterable<GoList>) {
    this.type = type;
    this.width = width;
    this.turns = turns;
  }
}

/** A value as most functions get it: see `seesTypes`. */
export const untyped = (value: Value): Value =>
  value instanceof SizedInt ? value.value : value instanceof TypedNil ? null : value;

export const isList = (value: Value): value is GoList => Array.isArray(value);
export const isMap = (value: Value): value is GoMap => value instanceof Map;
export const zeroOf = (map: GoMap): Value => (map instanceof TypedMap ? ZEROS[map.memberType] : null);
/** A map with members of one type has a zero that can be printed. */
export const missingIn = (map: GoMap, key?: string): Value => zeroOf(map) ?? new MissingValue(key);
export const acceptingMissing = (declared: TemplateFunction): TemplateFunction => ({
  ...declared,
  acceptsMissing: true,
});
export const keyTypeOf = (map: GoMap): string => (map instanceof TypedMap ? map.keyType : 'string');

/** The type as Go names it. */
export function typeOf(value: Value): string {
  if (value === undefined || value === null) return '<nil>';
  if (typeof value === 'string') return 'string';
  if (typeof value === 'bigint') return 'int';
  if (typeof value === 'number') return 'float64';
  if (typeof value === 'boolean') return 'bool';
  if ('type' in value) return value.type;
  if (value instanceof Complex) return 'complex128';
  if (value instanceof TypedMap) return `map[${value.keyType}]${value.memberType}`;
  return isList(value) ? '[]interface {}' : 'map[string]interface {}';
}

/** Whether `if` takes a value for true: neither 0, nor empty, nor nil. */
export function isTrue(given: Value): boolean {
  const value = untyped(given);
  if (value === undefined || value === null) return false;
  if (value instanceof NamedText) return value.text !== '';
  if (value instanceof Complex) return value.real !== 0 || value.imaginary !== 0;
  if (isList(value)) return value.length > 0;
  if (isMap(value)) return value.size > 0;
  // NaN is not zero.
  return typeof value === 'number' ? value !== 0 : Boolean(value);
}

/** Keys in the order in which Go prints maps and goes through them. */
export function sortedEntries(map: GoMap): readonly (readonly [Value, Value])[] {
  return [...map].sort(([a], [b]) => compareKeys(a, b));
}

const KINDS = ['undefined', 'boolean', 'bigint', 'number', 'string'];

function compareKeys(a: Value, b: Value): number {
  if (typeof a !== typeof b) return KINDS.indexOf(typeof a) - KINDS.indexOf(typeof b);
  const [left, right] = [a, b] as [string, string];
  return left < right ? -1 : left > right ? 1 : 0;
}
