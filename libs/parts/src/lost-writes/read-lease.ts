import { leaseRecords } from '@coffer/core-leases';
import { tokenRecords } from '@coffer/core-tokens';
import type { ComparedView } from '@coffer/sdk';

const { followsToken, parseLease, withRenewal } = leaseRecords;
const { parseToken, tokenKey } = tokenRecords;

/** Reads a lease from a state. That of a token gets the token's expiry, which may be later than the stored one. */
export async function readLease(
  state: Pick<ComparedView, 'getParsed'>,
  key: string,
): Promise<leaseRecords.StoredLease | undefined> {
  const lease = await state.getParsed(key, parseLease);
  if (!lease || !followsToken(lease)) return lease;
  return withRenewal(lease, await state.getParsed(tokenKey(lease.saltedTokenId), parseToken));
}
