/** The type of a field. It is read as `R`, and written from `W`. */
export interface FieldType<R, W = R> {
  /** The name by which `protobufjs` knows the scalar or the message. */
  readonly typeName: string;
  readonly rule?: 'repeated' | 'map';
  /** Converts what `protobufjs` has decoded. That is undefined for a field that was not sent. */
  read(decoded: unknown): R;
  /** Converts a value into what `protobufjs` encodes. */
  write(value: W): unknown;
}

const scalar = <T>(typeName: string, zero: T): FieldType<T> => ({
  typeName,
  read: (decoded) => (decoded ?? zero) as T,
  write: (value) => value,
});

/** It is read as a view into the input, not as a copy. */
export const bytes: FieldType<Uint8Array> = scalar<Uint8Array>('bytes', new Uint8Array());

export const flag: FieldType<boolean> = scalar('bool', false);

export const double: FieldType<number> = scalar('double', 0);

/**
 * A string. It is declared as bytes, which look the same on the wire, because the library's own string type accepts a
 * truncated value, and writes a lone surrogate as invalid UTF-8, for which Go rejects the whole message.
 */
export const text: FieldType<string> = {
  typeName: 'bytes',
  read: (decoded) => (decoded as Buffer | undefined)?.toString('utf8') ?? '',
  write: (value) => Buffer.from(value),
};

/** Any integer type. Durations in nanoseconds exceed 2^53 after 104 days, and then lose less than a microsecond. */
export const integer: FieldType<number> = {
  typeName: 'int64',
  // The library decodes a `Long`, which converts to a number through its decimal text.
  read: (decoded) => Number(decoded ?? 0),
  write: (value) => value,
};

/** A field whose absence differs from its zero value. */
export const optional = <R, W>(type: FieldType<R, W>): FieldType<R | undefined, W> => ({
  ...type,
  read: (decoded) => (decoded === undefined ? undefined : type.read(decoded)),
});

/** A list of strings or messages. */
export const repeated = <R, W>(type: FieldType<R, W>): FieldType<NonNullable<R>[], readonly W[]> => ({
  typeName: type.typeName,
  rule: 'repeated',
  read: (decoded) => ((decoded ?? []) as readonly unknown[]).map((item) => type.read(item) as NonNullable<R>),
  write: (items) => items.map((item) => type.write(item)),
});

/** A map with string keys. It is read into an object without a prototype. */
export const map = <R, W>(type: FieldType<R, W>): FieldType<Record<string, R>, Readonly<Record<string, W>>> => ({
  typeName: type.typeName,
  rule: 'map',
  read(decoded) {
    const entries = Object.create(null) as Record<string, R>;
    // The library gives null for an entry whose message was not sent.
    for (const [key, value] of Object.entries(decoded ?? {})) entries[key] = type.read(value ?? undefined);
    return entries;
  },
  write: (entries) =>
    Object.fromEntries(Object.entries(entries).map(([key, value]) => [key.toWellFormed(), type.write(value)])),
});

/** A field type that is read and written as another one. */
export const converted = <R, W, T>(type: FieldType<R, W>, from: (read: R) => T, to: (value: T) => W): FieldType<T> => ({
  ...type,
  read: (decoded) => from(type.read(decoded)),
  write: (value) => type.write(to(value)),
});
