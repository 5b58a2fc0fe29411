import type { TokenReader } from '@coffer/core-api';
import type { ComparedView } from '@coffer/sdk';
import { followsToken, parseLease, withRenewal } from './records.ts';
import type { StoredLease } from './records.ts';

/** Reads a lease from a state. That of a token gets the token's expiry, which may be later than the stored one. */
export async function readLease(
  state: Pick<ComparedView, 'getParsed'>,
  key: string,
  readToken: TokenReader,
): Promise<StoredLease | undefined> {
  const lease = await state.getParsed(key, parseLease);
  if (!lease || !followsToken(lease)) return lease;
  return withRenewal(lease, await readToken(state, lease.saltedTokenId));
}
