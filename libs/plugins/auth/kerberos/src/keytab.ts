import { Cursor } from './cursor.ts';
import type { Key } from './encryption.ts';

/** A key of a service, as the realm knows it. */
export interface KeytabEntry {
  readonly realm: string;
  /** The parts of its name: `HTTP` and `coffer.example.com`. */
  readonly parts: readonly string[];
  /** Counts the changes of the key. */
  readonly version: number;
  readonly key: Key;
}

/** A file that is no keytab. */
export class KeytabError extends Error {
  override readonly name = 'KeytabError';
}

const cutShort = (): Error => new KeytabError('invalid keytab data. An entry is truncated');

const FORMAT = 5;
const FORMAT_VERSION = 2;

/**
 * Reads a keytab of version 2, as all programs write it since 1993. The format is that of MIT Kerberos: "Keytab file
 * format" in its documentation.
 *
 * @throws KeytabError
 */
export function readKeytab(bytes: Buffer): readonly KeytabEntry[] {
  if (bytes.length < 2) throw new KeytabError(`byte array is less than 2 bytes: ${String(bytes.length)}`);
  if (bytes[0] !== FORMAT) throw new KeytabError('invalid keytab data. First byte does not equal 5');
  if (bytes[1] !== FORMAT_VERSION) throw new KeytabError('invalid keytab data. Keytab version is not 2');
  const file = new Cursor(bytes.subarray(2), cutShort);
  const entries: KeytabEntry[] = [];
  while (file.left > 0) {
    const length = file.int32();
    if (length === 0) break;
    // An entry that was removed leaves a hole.
    const record = file.take(Math.abs(length));
    if (length > 0) entries.push(readEntry(new Cursor(record, cutShort)));
  }
  return entries;
}

function readEntry(record: Cursor): KeytabEntry {
  const counted = (): Buffer => record.take(record.uint16());
  const count = record.uint16();
  const realm = counted().toString('utf8');
  const parts = Array.from({ length: count }, () => counted().toString('utf8'));
  // The type of the name, and when the key was written.
  record.take(8);
  const shortVersion = record.uint8();
  const key = { type: record.uint16(), value: counted() };
  // Older programs write the last byte of the version alone.
  const version = record.left >= 4 ? record.int32() : 0;
  return { realm, parts, version: version === 0 ? shortVersion : version, key };
}
