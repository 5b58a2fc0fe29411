import protobuf from 'protobufjs/minimal.js';

const WIRE = { varint: 0, fixed64: 1, lengthDelimited: 2, fixed32: 5 } as const;

type Value = number | Buffer;

/**
 * Reads a message of protocol buffers (https://protobuf.dev/programming-guides/encoding/) by the numbers of its fields.
 * What is missing has the value that it has there: 0, '' or nothing. The bytes may be damaged or hostile.
 */
export class ProtobufMessage {
  readonly #fields = new Map<number, Value[]>();
  readonly #errorOf: (reason: string) => Error;

  /** @param errorOf makes the error that all methods throw, from a reason that holds none of the bytes */
  constructor(bytes: Uint8Array, errorOf: (reason: string) => Error) {
    this.#errorOf = errorOf;
    const reader = protobuf.Reader.create(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength));
    try {
      while (reader.pos < reader.len) this.#readField(reader);
    } catch {
      // The library's errors quote offsets and lengths of the input, which may be a secret.
      throw errorOf('is malformed');
    }
  }

  /** A whole number, which may be negative. */
  number(field: number): number {
    const value = this.#fields.get(field)?.at(-1);
    return typeof value === 'number' ? value : 0;
  }

  flag(field: number): boolean {
    return this.number(field) !== 0;
  }

  /** A view into the input, not a copy. */
  bytes(field: number): Buffer {
    return this.#all(field).at(-1) ?? Buffer.alloc(0);
  }

  text(field: number): string {
    return this.bytes(field).toString('utf8');
  }

  texts(field: number): readonly string[] {
    return this.#all(field).map((value) => value.toString('utf8'));
  }

  message(field: number): ProtobufMessage | undefined {
    return this.messages(field).at(-1);
  }

  messages(field: number): readonly ProtobufMessage[] {
    return this.#all(field).map((value) => new ProtobufMessage(value, this.#errorOf));
  }

  /** A map of texts. */
  pairs(field: number): Readonly<Record<string, string>> {
    return Object.fromEntries(this.messages(field).map((pair) => [pair.text(1), pair.text(2)]));
  }

  /** `google.protobuf.Timestamp` or `Duration`, in milliseconds; 0 where there is none. */
  milliseconds(field: number): number {
    const time = this.message(field);
    return time ? time.number(1) * 1000 + Math.trunc(time.number(2) / 1e6) : 0;
  }

  #all(field: number): readonly Buffer[] {
    return (this.#fields.get(field) ?? []).filter((value) => typeof value !== 'number');
  }

  #readField(reader: protobuf.Reader): void {
    const tag = reader.uint32();
    const [field, wire] = [tag >>> 3, tag & 7];
    if (wire === WIRE.fixed64 || wire === WIRE.fixed32) {
      reader.skipType(wire);
      return;
    }
    if (wire !== WIRE.varint && wire !== WIRE.lengthDelimited) throw new RangeError('unsupported wire type');
    const value = wire === WIRE.varint ? Number(reader.int64().toString()) : (reader.bytes() as Buffer);
    const values = this.#fields.get(field);
    if (values) values.push(value);
    else this.#fields.set(field, [value]);
  }
}
