import { encodeJson, parseFrozen } from './json-record.ts';
import type { ParsingReader } from './mount-view.ts';

/** The newest form of data that the state may hold. A restore takes it back with the rest of the state. */
export const DATA_FORMAT_RECORD = 'core/cluster/data-format';

/** That of states without the record, and of programs that do not tell theirs. */
export const FIRST_DATA_FORMAT = 1;

interface DataFormatRecord {
  readonly format: number;
}

export const encodeDataFormat = (format: number): Uint8Array => encodeJson({ format } satisfies DataFormatRecord);

export const readDataFormat = async (reader: Pick<ParsingReader, 'getParsed'>): Promise<number> => {
  const record = (await reader.getParsed(DATA_FORMAT_RECORD, parseFrozen)) as DataFormatRecord | undefined;
  return record?.format ?? FIRST_DATA_FORMAT;
};
