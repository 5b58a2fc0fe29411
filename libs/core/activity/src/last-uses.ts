import { encodeJson, parseFrozen, placeOfId } from '@coffer/core-records';
import type { MaybePromise } from '@coffer/kernel';
import type { Transaction } from '@coffer/storage';

/** When tokens were last used: beside each token, in its namespace, so that the token itself need not be written. */
export const lastUseKey = (saltedId: string): string => `${placeOfId(saltedId)}sys/activity/last-use/${saltedId}`;

const parseLastUse = (bytes: Uint8Array): number => parseFrozen(bytes) as number;

/** In milliseconds since 1970; undefined where none was written down. */
export const readLastUse = (
  reader: Pick<Transaction, 'getParsed'>,
  saltedId: string,
): MaybePromise<number | undefined> => reader.getParsed(lastUseKey(saltedId), parseLastUse);

export function putLastUse(tx: Transaction, saltedId: string, lastMs: number): void {
  tx.put(lastUseKey(saltedId), encodeJson(lastMs));
}
