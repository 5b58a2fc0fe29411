import { decodeUtf8, parseExactJson } from '@coffer/kernel';

const encoder = new TextEncoder();

/** A record as it is stored: JSON in UTF-8. */
export function encodeJson(value: unknown): Uint8Array {
  return encodeText(JSON.stringify(value));
}

/** The same for a record that is a text already. */
export function encodeText(text: string): Uint8Array {
  return encoder.encode(text);
}

/** Parses stored JSON and freezes it deeply, since the result is shared. */
export function parseFrozen(bytes: Uint8Array): unknown {
  return deepFreeze(JSON.parse(decodeUtf8(bytes)));
}

/** The same with each number as it was sent; see `parseExactJson`. */
export function parseFrozenExactly(bytes: Uint8Array): unknown {
  return deepFreeze(parseExactJson(decodeUtf8(bytes)));
}

function deepFreeze(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  for (const inner of Object.values(value)) deepFreeze(inner);
  return Object.freeze(value);
}
