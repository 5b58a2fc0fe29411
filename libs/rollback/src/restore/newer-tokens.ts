/* Adds tokens that are newer than the snapshot to the surviving state. */
import type { TokenEntry } from '@coffer/core-api';
import { putLease, readLease } from '@coffer/core-leases';
import type { PartServices } from '@coffer/core-parts';
import { EMPTY } from '@coffer/core-scheduler';
import { tokenRecords } from '@coffer/core-tokens';
import { readToken } from '../comparison/stored-tokens.ts';
import { leaseKeyOf } from './lost-renewals.ts';
import type { RestoredStates } from './restored-states.ts';

const { childKey, encode, tokenKey } = tokenRecords;

/** Returns a token of the replaced state and its ancestors, as far as the surviving state lacks them. */
export async function newerTokens(states: RestoredStates, saltedId: string): Promise<readonly TokenEntry[]> {
  const { replaced, surviving } = states.views('');
  const found = new Map<string, TokenEntry>();
  for (let id = saltedId; id !== '' && !found.has(id);) {
    const token = await readToken(replaced, id);
    if (!token || (await readToken(surviving, id))?.accessor === token.accessor) break;
    found.set(id, token);
    id = token.parent;
  }
  return [...found.values()];
}

/** Writes a token with its indexes and its lease. */
export async function addToken({ tokens }: PartServices, states: RestoredStates, token: TokenEntry): Promise<void> {
  const { saltedId, accessor, parent } = token;
  const lease = await readLease(states.views('').replaced, leaseKeyOf(token), readToken);
  const surviving = states.writable('');
  surviving.put(tokenKey(saltedId), encode(token));
  surviving.put(tokens.accessorKeyOf(accessor), encode({ accessor, saltedId }));
  if (parent !== '') surviving.put(childKey(parent, saltedId), EMPTY);
  if (lease) putLease(surviving, lease);
}
