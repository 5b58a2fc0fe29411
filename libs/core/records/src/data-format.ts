import { encodeText, parseFrozen } from './json-record.ts';
import type { ParsingReader } from './mount-view.ts';

/** The newest form of data that the state may hold. A restore takes it back with the rest of the state. */
export const DATA_FORMAT_RECORD = 'core/cluster/data-format';

/** That of states without the record, and of programs that do not tell theirs. */
export const FIRST_DATA_FORMAT = 1;

interface DataFormatRecord {
  readonly format: number;
}

/** Stored records of formats up to this one may lack the padding. */
export const UNPADDED_FORMAT_MAX = 5;

/** Longer than any unpadded record. */
const PADDING_BASE_BYTES = 64;

/**
 * Padded with spaces, so that its length states the format. Storage is marked before this record reaches it, often
 * without the keys to decrypt it: in a migration, a forced restore or the copy of another site.
 */
export const encodeDataFormat = (format: number): Uint8Array =>
  encodeText(JSON.stringify({ format } satisfies DataFormatRecord).padEnd(PADDING_BASE_BYTES + format));

/** The format that a record of this many plaintext bytes states. Undefined for an unpadded one. */
export const dataFormatByLength = (bytes: number): number | undefined =>
  bytes > PADDING_BASE_BYTES ? bytes - PADDING_BASE_BYTES : undefined;

export const readDataFormat = async (reader: Pick<ParsingReader, 'getParsed'>): Promise<number> => {
  const record = (await reader.getParsed(DATA_FORMAT_RECORD, parseFrozen)) as DataFormatRecord | undefined;
  return record?.format ?? FIRST_DATA_FORMAT;
};
