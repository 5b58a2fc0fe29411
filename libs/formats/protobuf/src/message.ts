/** Declares Protocol Buffers messages in TypeScript, so that one declaration gives the schema and the types. */
import protobuf from 'protobufjs/light.js';
import type { FieldType } from './field-types.ts';

type Fields = Readonly<Record<string, readonly [number: number, type: FieldType<unknown, never>]>>;
type ReadFields<F extends Fields> = { readonly [N in keyof F]: ReturnType<F[N][1]['read']> };
type WrittenFields<F extends Fields> = { readonly [N in keyof F]?: Parameters<F[N][1]['write']>[0] | undefined };
type Members = Record<string, unknown>;

/** A message, which can also be the type of a field. */
export interface Message<R, W> extends FieldType<R | undefined, W> {
  /** Writes each field that is not undefined, even if it has its zero value. */
  encode(value: W): Buffer;
  /** Skips fields that are not declared. @throws MalformedMessageError */
  decode(bytes: Uint8Array): R;
}

/** A message as it is received: missing scalars have their zero values. */
export type Received<M extends Message<unknown, never>> = ReturnType<M['decode']>;
/** A message as it is sent: every field is optional. */
export type Sent<M extends Message<unknown, never>> = Parameters<M['encode']>[0];

/** It has no cause, because the library's errors quote offsets and lengths of the input, which may be a secret. */
export class MalformedMessageError extends Error {
  override readonly name = 'MalformedMessageError';

  constructor() {
    super('malformed protobuf message');
  }
}

/** Holds all declared messages, so that they find each other by name. */
let root: protobuf.Root | undefined;
/** The declarations that `root` does not have yet. */
const pending: (readonly [typeName: string, fields: Fields])[] = [];
let messageCount = 0;

/** The library is first used here, so a program that encodes and decodes nothing does not load it. */
function lookUpType(typeName: string): protobuf.Type {
  root ??= new protobuf.Root();
  for (const [name, fields] of pending.splice(0)) root.add(createType(name, fields));
  return root.lookupType(typeName);
}

function createType(typeName: string, fields: Fields): protobuf.Type {
  const declared = new protobuf.Type(typeName);
  for (const [name, [number, { typeName: fieldType, rule }]] of Object.entries(fields)) {
    if (rule === 'map') declared.add(new protobuf.MapField(name, number, 'string', fieldType));
    else declared.add(new protobuf.Field(name, number, fieldType, rule));
  }
  return declared;
}

/**
 * Declares a message by the numbers and types of its fields.
 *
 * @param typeName needed only by a message that contains itself, whose field must name it before it is declared
 */
export function message<const F extends Fields>(
  fields: F,
  typeName = `Message${String(messageCount)}`,
): Message<ReadFields<F>, WrittenFields<F>> {
  messageCount++;
  pending.push([typeName, fields]);
  let declared: protobuf.Type | undefined;
  const declaredType = (): protobuf.Type => (declared ??= lookUpType(typeName));
  const fieldTypes = Object.entries(fields).map(([name, [, type]]) => ({ name, type: type as FieldType<unknown> }));

  function readFields(decoded: object): ReadFields<F> {
    const value: Members = {};
    // The library keeps the defaults of fields that were not sent in the prototype.
    for (const { name, type } of fieldTypes)
      value[name] = type.read(Object.hasOwn(decoded, name) ? (decoded as Members)[name] : undefined);
    return value as ReadFields<F>;
  }

  function writeFields(value: Readonly<Members>): Members {
    const written: Members = {};
    for (const { name, type } of fieldTypes) if (value[name] !== undefined) written[name] = type.write(value[name]);
    return written;
  }

  return {
    typeName,
    read: (decoded) => (decoded ? readFields(decoded) : undefined),
    write: writeFields,
    encode: (value) => asBuffer(declaredType().encode(writeFields(value)).finish()),
    decode(bytes) {
      const type = declaredType();
      let decoded: object;
      try {
        decoded = type.decode(asBuffer(bytes));
      } catch {
        throw new MalformedMessageError();
      }
      return readFields(decoded);
    },
  };
}

const asBuffer = (bytes: Uint8Array): Buffer =>
  Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
