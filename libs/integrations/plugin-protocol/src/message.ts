/** Declares Protocol Buffers messages in TypeScript, so that one declaration gives the codec and the types. */
import protobuf from 'protobufjs/minimal.js';

const WIRE = { varint: 0, fixed64: 1, lengthDelimited: 2 } as const;

/** The type of a field. It is read as `R`, and written from `W`. */
export interface FieldType<R, W = R> {
  readonly wire: number;
  /** The value of a field that was not sent. */
  empty(): R;
  /** @param before what earlier occurrences of the field gave */
  read(reader: protobuf.Reader, before: R): R;
  write(writer: protobuf.Writer, tag: number, value: W): void;
}

type Fields = Readonly<Record<string, readonly [number: number, type: FieldType<unknown, never>]>>;
type ReadFields<F extends Fields> = { readonly [N in keyof F]: ReturnType<F[N][1]['empty']> };
type WrittenFields<F extends Fields> = { readonly [N in keyof F]?: Parameters<F[N][1]['write']>[2] | undefined };

/** A message, which can also be the type of a field. */
export interface Message<R, W> extends FieldType<R | undefined, W> {
  encode(value: W): Buffer;
  /** @throws Error for malformed bytes */
  decode(bytes: Uint8Array): R;
}

/** A message as it is received: missing scalars have their zero values. */
export type Received<M extends Message<unknown, never>> = ReturnType<M['decode']>;
/** A message as it is sent: every field is optional. */
export type Sent<M extends Message<unknown, never>> = Parameters<M['encode']>[0];

function scalar<T>(
  wire: number,
  zero: T,
  read: (reader: protobuf.Reader) => T,
  write: (writer: protobuf.Writer, value: T) => unknown,
): FieldType<T> {
  return { wire, empty: () => zero, read, write: (writer, tag, value) => void write(writer.uint32(tag), value) };
}

export const bytes = scalar<Uint8Array>(
  WIRE.lengthDelimited,
  new Uint8Array(),
  (reader) => reader.bytes(),
  (writer, value) => writer.bytes(value),
);

export const text = scalar<string>(
  WIRE.lengthDelimited,
  '',
  (reader) => reader.string(),
  // Go rejects a whole message for invalid UTF-8, which the library makes of a lone surrogate.
  (writer, value) => writer.string(value.toWellFormed()),
);

export const flag = scalar<boolean>(
  WIRE.varint,
  false,
  (reader) => reader.bool(),
  (writer, value) => writer.bool(value),
);

/** Any integer type. Durations in nanoseconds exceed 2^53 after 104 days, and then lose less than a microsecond. */
export const integer = scalar<number>(
  WIRE.varint,
  0,
  (reader) => Number(reader.int64().toString()),
  (writer, value) => writer.int64(value),
);

export const double = scalar<number>(
  WIRE.fixed64,
  0,
  (reader) => reader.double(),
  (writer, value) => writer.double(value),
);

/** A field whose absence differs from its zero value. */
export const optional = <R, W>(type: FieldType<R, W>): FieldType<R | undefined, W> => ({
  ...type,
  empty: () => undefined,
  read: (reader) => type.read(reader, type.empty()),
});

/** Of strings or messages. */
export const repeated = <R, W>(type: FieldType<R, W>): FieldType<NonNullable<R>[], readonly W[]> => ({
  wire: type.wire,
  empty: () => [],
  read(reader, items) {
    items.push(type.read(reader, type.empty()) as NonNullable<R>);
    return items;
  },
  write(writer, tag, items) {
    for (const item of items) type.write(writer, tag, item);
  },
});

/** With string keys. It is read into an object without a prototype. */
export function map<R, W>(type: FieldType<R, W>): FieldType<Record<string, R>, Readonly<Record<string, W>>> {
  const pair = message({ key: [1, text], value: [2, type] });
  return {
    wire: WIRE.lengthDelimited,
    empty: () => Object.create(null) as Record<string, R>,
    read(reader, pairs) {
      const { key, value } = pair.decode(reader.bytes());
      pairs[key] = value;
      return pairs;
    },
    write(writer, tag, pairs) {
      for (const [key, value] of Object.entries(pairs)) pair.write(writer, tag, { key, value });
    },
  };
}

/** Unknown fields are skipped, and so are those that come with another wire type. */
export function message<const F extends Fields>(fields: F): Message<ReadFields<F>, WrittenFields<F>> {
  const declared = Object.entries(fields).map(([name, [number, type]]) => ({
    name,
    tag: (number << 3) | type.wire,
    type: type as FieldType<unknown>,
  }));
  const byTag = new Map(declared.map((field) => [field.tag, field]));
  const writeFields = (writer: protobuf.Writer, value: Readonly<Record<string, unknown>>): protobuf.Writer => {
    for (const { name, tag, type } of declared) if (value[name] !== undefined) type.write(writer, tag, value[name]);
    return writer;
  };
  const decode = (encoded: Uint8Array): ReadFields<F> => {
    const reader = protobuf.Reader.create(encoded);
    const value: Record<string, unknown> = {};
    for (const { name, type } of declared) value[name] = type.empty();
    while (reader.pos < reader.len) {
      const tag = reader.uint32();
      const field = byTag.get(tag);
      if (field) value[field.name] = field.type.read(reader, value[field.name]);
      else reader.skipType(tag & 7);
    }
    return value as ReadFields<F>;
  };
  return {
    wire: WIRE.lengthDelimited,
    empty: () => undefined,
    read: (reader) => decode(reader.bytes()),
    write: (writer, tag, value) => void writeFields(writer.uint32(tag).fork(), value).ldelim(),
    encode(value) {
      const { buffer, byteOffset, byteLength } = writeFields(protobuf.Writer.create(), value).finish();
      return Buffer.from(buffer, byteOffset, byteLength);
    },
    decode,
  };
}

/** A field type that is read and written as another one. */
export const converted = <R, W, T>(type: FieldType<R, W>, from: (read: R) => T, to: (value: T) => W): FieldType<T> => ({
  wire: type.wire,
  empty: () => from(type.empty()),
  read: (reader) => from(type.read(reader, type.empty())),
  write: (writer, tag, value) => type.write(writer, tag, to(value)),
});
