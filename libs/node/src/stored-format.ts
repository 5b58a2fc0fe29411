/* The data format of a state, as far as it can be told without the cluster's keys. */
import { plaintextLength } from '@coffer/barrier';
import { DATA_FORMAT_RECORD, FIRST_DATA_FORMAT, UNPADDED_FORMAT_MAX, dataFormatByLength } from '@coffer/core-records';
import type { Reader } from '@coffer/storage';

export { DATA_FORMAT_RECORD, FIRST_DATA_FORMAT };

/** For an encrypted `DATA_FORMAT_RECORD` that arrives. */
export const incomingFormat = (envelope: Uint8Array): number =>
  dataFormatByLength(plaintextLength(envelope)) ?? UNPADDED_FORMAT_MAX;

/**
 * For data that is already stored. An unpadded record needs no new mark: its writer has left one.
 *
 * @param storage below the barrier
 */
export async function storedFormat(storage: Reader): Promise<number> {
  const envelope = await storage.get(DATA_FORMAT_RECORD);
  return (envelope && dataFormatByLength(plaintextLength(envelope))) ?? FIRST_DATA_FORMAT;
}
