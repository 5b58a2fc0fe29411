import type { Field, FieldKind, FieldValues, Fields } from '../fields/field.ts';

/** A Schema Object of OpenAPI 3.0. */
export type JsonSchema = Readonly<Record<string, unknown>>;

const VOLATILE = 'x-coffer-volatile';

/** The type of a value in a response. It serves the compiler and OpenAPI; no response is validated at run time. */
export class Schema<T = unknown> {
  /** For the compiler only. */
  declare readonly type?: T;
  readonly json: JsonSchema;
  readonly isOptional: boolean;

  constructor(json: JsonSchema, isOptional = false) {
    this.json = json;
    this.isOptional = isOptional;
  }

  /** The property may be absent. */
  optional(): Schema<T | undefined> {
    return new Schema(this.json, true);
  }

  /** The object has further properties, which are not declared. */
  open(): Schema<T> {
    return new Schema({ ...this.json, additionalProperties: true }, this.isOptional);
  }

  /**
   * The value changes without a write to the path, as a counter does. The ETag leaves it out, so that it fails no
   * conditional write. Only for a direct property of `data`.
   */
  volatile(): Schema<T> {
    return new Schema({ ...this.json, [VOLATILE]: true }, this.isOptional);
  }

  /** The value may be `null`. */
  nullable(): Schema<T | null> {
    const values = this.json.enum as readonly unknown[] | undefined;
    return new Schema({ ...this.json, nullable: true, ...(values && { enum: [...values, null] }) }, this.isOptional);
  }
}

/** The properties of an object, by name. */
export type Shape = Readonly<Record<string, Schema>>;

/** The TypeScript type of a schema or a shape. */
export type Infer<S> = S extends Schema<infer T> ? T : ObjectOf<{ [K in keyof S]: Infer<S[K]> }>;

/** Makes the properties that may be undefined optional. */
export type ObjectOf<T> = { readonly [K in keyof T as undefined extends T[K] ? never : K]: T[K] } & {
  readonly [K in keyof T as undefined extends T[K] ? K : never]?: T[K];
};

/** The shape in which a read returns request fields. */
export type ShapeOfFields<F extends Fields> = { readonly [K in keyof F]: Schema<NonNullable<FieldValues<F>[K]>> };

/** A schema or a shape as OpenAPI has it. */
export function jsonSchemaOf(value: Schema | Shape): JsonSchema {
  if (value instanceof Schema) return value.json;
  const properties: Record<string, JsonSchema> = {};
  const required: string[] = [];
  for (const [name, { json, isOptional }] of Object.entries(value)) {
    properties[name] = json;
    if (!isOptional) required.push(name);
  }
  return { type: 'object', properties, ...(required.length > 0 && { required }) };
}

/** The names of the properties that an object's schema declares as `volatile`. */
export function volatileProperties(object: JsonSchema | undefined): readonly string[] {
  const properties = (object?.properties ?? {}) as Readonly<Record<string, JsonSchema>>;
  return Object.entries(properties).flatMap(([name, property]) => (property[VOLATILE] === true ? name : []));
}

const STRING: JsonSchema = { type: 'string' };
const STRINGS: JsonSchema = { type: 'array', items: STRING };
const INTEGER: JsonSchema = { type: 'integer', format: 'int64' };

/** The values that handlers get and store: a duration is a number of seconds. */
const BY_KIND: Readonly<Record<FieldKind, JsonSchema>> = {
  string: STRING,
  'lower-case-string': STRING,
  name: STRING,
  int: INTEGER,
  float: { type: 'number' },
  bool: { type: 'boolean' },
  duration: INTEGER,
  'signed-duration': INTEGER,
  'comma-strings': STRINGS,
  'comma-ints': { type: 'array', items: INTEGER },
  strings: STRINGS,
  slice: { type: 'array', items: {} },
  map: { type: 'object', additionalProperties: true },
  'key-values': { type: 'object', additionalProperties: STRING },
  time: INTEGER,
  any: {},
};

const described = <T>(json: JsonSchema, description: string | undefined): Schema<T> =>
  new Schema(description ? { ...json, description } : json);

const ofKind =
  <T>(kind: FieldKind) =>
  (description?: string): Schema<T> =>
    described(BY_KIND[kind], description);

/** Declares the values of a response: `schema.int('Seconds left.').optional()`. */
export const schema = {
  string: ofKind<string>('string'),
  int: ofKind<number>('int'),
  float: ofKind<number>('float'),
  bool: ofKind<boolean>('bool'),
  strings: ofKind<readonly string[]>('strings'),
  /** An object whose values are strings. */
  keyValues: ofKind<Readonly<Record<string, string>>>('key-values'),
  /** An object with any properties. */
  map: ofKind<Readonly<Record<string, unknown>>>('map'),
  any: ofKind<unknown>('any'),
  enum: <const V extends string>(description: string, values: readonly V[]): Schema<V> =>
    described({ ...STRING, enum: values }, description),
  object: <S extends Shape>(description: string, shape: S): Schema<Infer<S>> =>
    described(jsonSchemaOf(shape), description),
  array: <S extends Schema | Shape>(description: string, item: S): Schema<readonly Infer<S>[]> =>
    described({ type: 'array', items: jsonSchemaOf(item) }, description),
  /** An object with any keys, whose values have one type. */
  record: <S extends Schema | Shape>(description: string, value: S): Schema<Readonly<Record<string, Infer<S>>>> =>
    described({ type: 'object', additionalProperties: jsonSchemaOf(value) }, description),
  union: <const S extends readonly (Schema | Shape)[]>(description: string, cases: S): Schema<Infer<S[number]>> =>
    described({ anyOf: cases.map(jsonSchemaOf) }, description),
  /** Request fields that a read returns, with their descriptions. Spread the result into a shape. */
  fields: <F extends Fields, K extends keyof F = never>(
    fields: F,
    except: readonly K[] = [],
  ): ShapeOfFields<Omit<F, NoInfer<K>>> =>
    Object.fromEntries(
      Object.entries<Field<unknown>>(fields)
        .filter(([name]) => !except.includes(name as K))
        .map(([name, { kind, description }]) => [name, described(BY_KIND[kind], description)]),
    ) as never,
  /** The shape with all properties optional. */
  partial: <S extends Shape>(shape: S): { readonly [K in keyof S]: Schema<Infer<S[K]> | undefined> } =>
    Object.fromEntries(Object.entries<Schema>(shape).map(([name, value]) => [name, value.optional()])) as never,
} as const;
