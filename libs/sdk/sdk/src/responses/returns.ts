import type { FieldValues, Fields } from '../fields/field.ts';
import type { FollowUp, Response } from '../response.ts';
import { jsonSchemaOf, schema } from './schema.ts';
import type { Infer, JsonSchema, Schema, Shape } from './schema.ts';

/** The `data` of an operation that declares no response. */
export type AnyData = Readonly<Record<string, unknown>>;

export interface ResponseOptions {
  /** Some successful requests return no data. A read that finds nothing is a 404, and needs no mention. */
  readonly optional?: boolean;
  /** Another status of success than 200, with the same body. */
  readonly status?: number;
  /** The media types of `Response.raw`, where some requests return that. */
  readonly contentTypes?: readonly string[];
}

/** What an operation returns when it succeeds. `D` is the type of its `data`. */
export interface ResponseDeclaration<D = unknown> extends ResponseOptions {
  readonly kind: 'data' | 'bare' | 'auth' | 'envelope' | 'empty' | 'raw';
  readonly data?: JsonSchema;
  /** For the compiler only. */
  readonly type?: D;
}

/** A `Response` whose `data` has the type `D`; by default, one without data. */
export interface ResponseWith<D = never> extends Omit<Response, 'data' | 'afterCommit'> {
  readonly data?: D;
  readonly afterCommit?: () => Promise<(Omit<FollowUp, 'data'> & { readonly data?: D }) | undefined>;
}

/** The type of `data` in a declared response. */
export type DataOf<R> = R extends ResponseDeclaration<infer D> ? D : never;

/** What the handler of a declared response returns. */
export type ResponseOf<R> = ResponseWith<DataOf<R>>;

/** The `data` of a list. */
export type ListData<I = never> = {
  readonly keys: readonly string[];
  readonly key_info?: Readonly<Record<string, I>> | undefined;
};

/** Stored request fields: any may be absent, and a list or a map may be null. */
export type Settings<F extends Fields> = {
  readonly [K in keyof F]?:
    FieldValues<F>[K] | (NonNullable<FieldValues<F>[K]> extends object ? null : never) | undefined;
};

function settings<F extends Fields, K extends keyof F = never, S extends Shape = Record<never, never>>(
  fields: F,
  except: readonly K[] = [],
  more?: S,
): ResponseDeclaration<NoInfer<Settings<Omit<F, K | keyof S>> & Infer<S>>> {
  const shape = Object.entries(schema.fields<Fields>(fields))
    .filter(([name]) => !except.includes(name as K) && !fields[name]?.secret)
    .map(([name, value]) => {
      const isCollection = value.json.type === 'array' || value.json.type === 'object';
      return [name, (isCollection ? value.nullable() : value).optional()] as const;
    });
  return { kind: 'data', data: jsonSchemaOf({ ...Object.fromEntries(shape), ...more }) };
}

const keys = schema.strings('Names of the entries.');

const withData =
  (kind: 'data' | 'bare') =>
  <S extends Schema | Shape>(data: S, options?: ResponseOptions): ResponseDeclaration<Infer<S>> => ({
    ...options,
    kind,
    data: jsonSchemaOf(data),
  });

const withoutData = <D = never>(kind: ResponseDeclaration['kind']): ResponseDeclaration<D> => ({ kind });

/** Declares the `response` of an operation: `returns.data({ code: schema.string('The current code.') })`. */
export const returns = {
  /** `data` in the envelope, with or without a lease. */
  data: withData('data'),
  /** A stored configuration or role: its fields without secrets and `except`. `more` adds or replaces properties. */
  settings,
  /** JSON without the envelope, for a handler that sets `bare`. */
  bare: withData('bare'),
  /** A list of names. */
  keys: withData('data')({ keys }),
  /** A list of names, with details of each. */
  keyInfo: <S extends Schema | Shape>(info: S): ResponseDeclaration<ListData<Infer<S>>> => ({
    kind: 'data',
    data: jsonSchemaOf({ keys, key_info: schema.record('Details of each entry, by its key.', info).optional() }),
  }),
  /** A token in `auth`. */
  auth: withoutData<Record<string, never>>('auth'),
  /** The envelope without data: a renewed lease, or a wrapping token. */
  envelope: withoutData('envelope'),
  /** 204, or 200 if there are warnings. */
  empty: withoutData('empty'),
  /** As `empty`, or 202 for work that continues in the background. */
  accepted: { ...withoutData('empty'), status: 202 },
  /** A body in one of these media types. */
  raw: (...contentTypes: readonly string[]): ResponseDeclaration<never> => ({ kind: 'raw', contentTypes }),
} as const;
