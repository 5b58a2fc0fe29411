/* Adds tokens that are newer than the snapshot to the surviving state. */
import type { TokenEntry, TokenSource } from '@coffer/core-api';
import { leaseRecords, putLease, readLease } from '@coffer/core-leases';
import type { PartServices } from '@coffer/core-parts';
import { EMPTY } from '@coffer/core-scheduler';
import { tokenRecords } from '@coffer/core-tokens';
import { inTurns } from '../comparison/in-turns.ts';
import { readToken } from '../comparison/stored-tokens.ts';
import { leaseKeyOf } from './lost-renewals.ts';
import type { RestoredStates } from './restored-states.ts';

const { leaseIdOfKey, parseLease } = leaseRecords;
const { childKey, encode, tokenKey } = tokenRecords;

/** No record of a source has this generation, so a token with it counts as withdrawn. */
const RESTORE_SOURCE: TokenSource = { id: 'restore', generation: 'ended' };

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

/**
 * Adds the tokens of the newer leases that a restore keeps. Such a token serves no request. It stays stored like that
 * of a deleted role, so its leases end when it expires, when it is revoked, or with its user or entity.
 */
export async function addTokensOfLeases(services: PartServices, states: RestoredStates): Promise<void> {
  const { surviving } = states.views('');
  for await (const [key, difference] of inTurns(states.differences)) {
    if (difference.surviving || leaseIdOfKey(key) === undefined) continue;
    const lease = await surviving.getParsed(key, parseLease);
    for (const token of lease?.secret ? await newerTokens(states, lease.saltedTokenId) : []) {
      const sources = token.sources?.filter(({ id }) => id !== RESTORE_SOURCE.id) ?? [];
      await addToken(services, states, { ...token, sources: [...sources, RESTORE_SOURCE] });
    }
  }
}
