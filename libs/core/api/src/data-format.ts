import { whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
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

export const readDataFormat = (reader: Pick<ParsingReader, 'getParsed'>): MaybePromise<number> =>
  whenReady(
    reader.getParsed(DATA_FORMAT_RECORD, parseFrozen) as MaybePromise<DataFormatRecord | undefined>,
    (record) => record?.format ?? FIRST_DATA_FORMAT,
  );
