/** A change of one key: its value, or undefined where it is deleted. */
export type Change = readonly [key: string, value: Uint8Array | undefined];

/** In the place of a value's length: the key is deleted. */
const DELETED = 0xffff_ffff;

/**
 * Changes as bytes: for each the length of the key (4 bytes, big endian), the key, the length of the value (4; all ones
 * where it is deleted), the value.
 */
export function encodeChanges(changes: readonly Change[]): Buffer {
  const parts: Uint8Array[] = [];
  for (const [key, value] of changes) {
    const keyBytes = Buffer.from(key);
    const lengths = Buffer.alloc(8);
    lengths.writeUInt32BE(keyBytes.length, 0);
    lengths.writeUInt32BE(value === undefined ? DELETED : value.length, 4);
    parts.push(lengths.subarray(0, 4), keyBytes, lengths.subarray(4), ...(value === undefined ? [] : [value]));
  }
  return Buffer.concat(parts);
}

/** @throws RangeError if the bytes are none */
export function decodeChanges(bytes: Buffer): Change[] {
  const changes: Change[] = [];
  let at = 0;
  const take = (length: number): Buffer => {
    if (at + length > bytes.length) throw new RangeError('staged changes are truncated');
    at += length;
    return bytes.subarray(at - length, at);
  };
  while (at < bytes.length) {
    const key = take(take(4).readUInt32BE(0)).toString();
    const length = take(4).readUInt32BE(0);
    changes.push([key, length === DELETED ? undefined : take(length)]);
  }
  return changes;
}

/**
 * Reads what others may have written to as well.
 *
 * @returns undefined where there is nothing, or what no node can have staged: a database would refuse it for ever
 */
export function readChanges(bytes: Buffer | undefined, changesMax: number): Change[] | undefined {
  if (bytes === undefined) return undefined;
  try {
    const changes = decodeChanges(bytes);
    const isSound = changes.length <= changesMax && new Set(changes.map(([key]) => key)).size === changes.length;
    return isSound ? changes : undefined;
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

/** What a change takes as `encodeChanges` writes it, in bytes. */
export const encodedSize = ([key, value]: Change): number => 8 + Buffer.byteLength(key) + (value?.length ?? 0);

/**
 * Splits changes, in their order, so that none of the parts has more bytes or keys than asked for, unless it is one.
 *
 * @param sizeOf what a change takes of `bytesMax`
 */
export function portions(
  changes: Iterable<Change>,
  bytesMax: number,
  keysMax: number,
  sizeOf = encodedSize,
): Change[][] {
  const parts: Change[][] = [];
  let part: Change[] = [];
  let bytes = 0;
  for (const change of changes) {
    const size = sizeOf(change);
    if (part.length > 0 && (bytes + size > bytesMax || part.length >= keysMax)) {
      parts.push(part);
      part = [];
      bytes = 0;
    }
    part.push(change);
    bytes += size;
  }
  if (part.length > 0) parts.push(part);
  return parts;
}
