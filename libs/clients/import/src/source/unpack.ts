import { gunzipSync } from 'node:zlib';
import { parseExactJson } from '@coffer/kernel';
import { unpackSnappy } from './snappy.ts';
import { SourceError } from './source-error.ts';

/** What unpacks to more was made to take up memory: storages take entries of some megabytes. */
const UNPACKED_BYTES_MAX = 256 * 1024 * 1024;

/** The first byte of an entry that is packed. No JSON begins so, nor do the messages that are packed. */
const PACKED: Readonly<Record<string, (bytes: Uint8Array) => Uint8Array>> = {
  G: (bytes) => gunzipSync(bytes, { maxOutputLength: UNPACKED_BYTES_MAX }),
  S: unpackSnappy,
};

/** An entry as it was before it was packed. @throws SourceError `unreadable` */
export function unpack(entry: Uint8Array): Uint8Array {
  const unpacked = PACKED[String.fromCharCode(entry[0] ?? 0)];
  if (!unpacked) return entry;
  try {
    return unpacked(entry.subarray(1));
  } catch (cause) {
    throw new SourceError('unreadable', 'an entry cannot be decompressed', { cause });
  }
}

/**
 * An entry in JSON, packed or not; numbers that JavaScript cannot hold stay as they are.
 *
 * @throws SourceError `unreadable`
 */
export function parseEntry(entry: Uint8Array): unknown {
  const text = Buffer.from(unpack(entry)).toString('utf8');
  try {
    return parseExactJson(text);
  } catch (cause) {
    throw new SourceError('unreadable', 'an entry is not valid JSON', { cause });
  }
}
