/* A restore does not roll back when a lease or a token expires: its holder relies on the last renewal. */
import { leaseRecords, readLease } from '@coffer/core-leases';
import { tokenRecords } from '@coffer/core-parts';
import { TOKEN_KEYS, isRecordOf } from '@coffer/core-records';
import type { ComparedView, LostObject } from '@coffer/sdk';
import type { ComparedStates } from '../comparison/compared-states.ts';
import { readToken } from '../comparison/stored-tokens.ts';
import { leftoverKey } from './leftovers.ts';
import type { StoredLeftover } from './leftovers.ts';
import { applyRenewal, leaseKeyOf, readRenewal } from './renewals.ts';
import type { Additions, Renewal } from './renewals.ts';
import { visitSavedRecords } from './saved-records.ts';

const { leaseIdOfKey } = leaseRecords;
const { parseToken, tokenKey } = tokenRecords;

/** Returns the renewals that an earlier restore stored when it lost a lease, for the records that it lost too. */
async function lostRenewals(states: ComparedStates, key: string, leaseId: string): Promise<readonly Renewal[]> {
  const leftover = await states.views('').replaced.getJson<StoredLeftover>(leftoverKey(key, leaseId));
  return leftover?.renewals?.filter(({ leaseKey }) => states.differences.get(leaseKey)?.isInReplaced === false) ?? [];
}

/**
 * Gives the snapshot's leases and tokens their last known expiry.
 *
 * @param isAncestor whether the present state descends from the snapshot. If not, only a later expiry is kept
 * @returns whether all records could be read
 */
export async function keepExpiries(states: ComparedStates, isAncestor: boolean, added: Additions): Promise<boolean> {
  const { replaced, surviving } = states.views('');
  const lost = new Map<string, Renewal>();
  const keepPresent = async (leaseKey: string): Promise<void> => {
    const renewal = await readRenewal(replaced, leaseKey);
    if (renewal) await applyRenewal(surviving, renewal, isAncestor, added);
  };
  const arePresentKept = await visitSavedRecords(states, async (key, { isInReplaced }) => {
    if (isInReplaced && isRecordOf(key, TOKEN_KEYS)) {
      // A renewal may have written only the token. A lease that differs too gets a visit of its own.
      const token = await replaced.getParsed(key, parseToken);
      if (token && !states.differences.has(leaseKeyOf(token))) await keepPresent(leaseKeyOf(token));
      return;
    }
    const leaseId = leaseIdOfKey(key);
    if (leaseId === undefined) return;
    if (isInReplaced) return keepPresent(key);
    // Leases can share a token, and different restores may have lost them.
    for (const renewal of await lostRenewals(states, key, leaseId)) {
      const known = lost.get(renewal.leaseKey);
      if (!known || known.expiresMs < renewal.expiresMs) lost.set(renewal.leaseKey, renewal);
    }
  });
  if (lost.size === 0) return arePresentKept;
  const areLostKept = await visitSavedRecords(states, async (key) => {
    const renewal = lost.get(key);
    if (renewal) await applyRenewal(surviving, renewal, false, added);
  });
  return arePresentKept && areLostKept;
}

/** Returns when an object expires after the restore: by itself, with its token, or with an ancestor of that. */
export async function expiryOf(
  object: LostObject,
  key: string,
  restored: ComparedView,
  { records }: Additions,
  countsAncestors: boolean,
): Promise<number> {
  const read = async <T>(at: string, parse: (bytes: Uint8Array) => T): Promise<T | undefined> => {
    const added = records.get(at);
    return added ? parse(added) : restored.getParsed(at, parse);
  };
  const lease = object.type === 'lease' ? await readLease({ getParsed: read }, key, readToken) : undefined;
  let expiresMs = (lease ?? object).expiresMs || Infinity;
  const seen = new Set(['']);
  for (let id = (lease ?? object).saltedTokenId ?? ''; !seen.has(id);) {
    seen.add(id);
    const token = await read(tokenKey(id), parseToken);
    expiresMs = Math.min(expiresMs, token?.expiresMs || Infinity);
    id = countsAncestors ? (token?.parent ?? '') : '';
  }
  return expiresMs;
}
