import protobuf from 'protobufjs/minimal.js';

const LENGTH_DELIMITED = 2;

/** A string, bytes or an encoded message, with its field number. An undefined value is left out. */
export type Field = readonly [number: number, value: string | Uint8Array | undefined];

export function encodeMessage(fields: readonly Field[]): Uint8Array {
  const writer = protobuf.Writer.create();
  for (const [number, value] of fields) {
    if (value === undefined) continue;
    writer.uint32((number << 3) | LENGTH_DELIMITED).bytes(typeof value === 'string' ? Buffer.from(value) : value);
  }
  return writer.finish();
}
