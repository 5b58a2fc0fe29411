import { EMPTY, placeOfId, readDataFormat, writerOf } from '@coffer/core-api';
import type { PrefixLimit } from '@coffer/core-api';
import { badRequest } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';

/** `<owner's salted ID>/<wrapping token's salted ID>/<bytes>`, in the namespace of the wrapping token. */
const BY_OWNER = 'sys/wrapping/owner/';
/** For the wrapping token, with its lease and indexes. */
const OVERHEAD_BYTES = 1024;

/** What a wrapped response counts for, and against which token's `max_wrapped_size`. */
export interface WrappedCharge {
  readonly owner: string;
  readonly bytes: number;
}

const prefixOf = (saltedId: string, owner: string): string => `${placeOfId(saltedId)}${BY_OWNER}${owner}/`;

/** The index entry of a wrapping token, which is deleted with its response. */
export const chargeKey = (saltedId: string, { owner, bytes }: WrappedCharge): string =>
  `${prefixOf(saltedId, owner)}${saltedId}/${String(bytes)}`;

/**
 * Counts a new wrapped response against the token that asked for it.
 *
 * @returns undefined for a login, and beside older nodes, which would not delete the index entry
 * @throws RequestError `bad-request` over the limit
 */
export async function chargeWrapped(
  tx: Transaction,
  limit: PrefixLimit,
  saltedId: string,
  responseBytes: number,
): Promise<WrappedCharge | undefined> {
  const writer = writerOf(tx);
  if (!writer?.token || (await readDataFormat(tx)) < 5) return undefined;
  const charge = { owner: writer.token.saltedId, bytes: responseBytes + OVERHEAD_BYTES };
  tx.put(chargeKey(saltedId, charge), EMPTY);
  const sizeOf = (key: string): number => Number(key.slice(key.lastIndexOf('/') + 1));
  const isWithin = await limit.allows(tx, prefixOf(saltedId, charge.owner), charge.bytes, sizeOf);
  // A request that has taken effect must not lose its response.
  if (isWithin || writer.isFollowUp) return charge;
  throw badRequest(
    `the responses that this token has wrapped would exceed ${String(limit.bytesMax)} bytes (max_wrapped_size): ` +
      'unwrap or revoke some, or let them expire',
  );
}
