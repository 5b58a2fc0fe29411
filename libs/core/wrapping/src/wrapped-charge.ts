import { writerOf } from '@coffer/core-authorizer';
import { WRAPPED_BY_OWNER, placeOfId } from '@coffer/core-records';
import { EMPTY } from '@coffer/core-scheduler';
import type { Transaction } from '@coffer/storage';

/** For the wrapping token, with its lease and indexes. */
const OVERHEAD_BYTES = 1024;

/** What a wrapped response counts for, and against which token's `max_wrapped_size`. */
export interface WrappedCharge {
  readonly owner: string;
  /** Of that token, which may end before the response is unwrapped. */
  readonly entityId?: string;
  readonly bytes: number;
}

/** The index entry of a wrapping token, which is deleted with its response. */
export const chargeKey = (saltedId: string, { owner, bytes }: WrappedCharge): string =>
  `${placeOfId(saltedId)}${WRAPPED_BY_OWNER}${owner}/${saltedId}/${String(bytes)}`;

/**
 * Counts a new wrapped response against the token that asked for it.
 *
 * @returns undefined for a login
 */
export function chargeWrapped(tx: Transaction, saltedId: string, responseBytes: number): WrappedCharge | undefined {
  const writer = writerOf(tx);
  if (!writer?.token) return undefined;
  const charge = {
    owner: writer.token.saltedId,
    entityId: writer.token.entityId,
    bytes: responseBytes + OVERHEAD_BYTES,
  };
  tx.put(chargeKey(saltedId, charge), EMPTY);
  return charge;
}
