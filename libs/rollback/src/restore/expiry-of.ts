import { readLease } from '@coffer/core-leases';
import type { ComparedView, LostObject } from '@coffer/sdk';
import { readToken } from '../comparison/stored-tokens.ts';

/** Returns when an object expires after the restore: by itself, with its token, or with an ancestor of that. */
export async function expiryOf(
  object: LostObject,
  key: string,
  surviving: ComparedView,
  countsAncestors: boolean,
): Promise<number> {
  const lease = object.type === 'lease' ? await readLease(surviving, key, readToken) : undefined;
  let expiresMs = (lease ?? object).expiresMs || Infinity;
  const seen = new Set(['']);
  for (let id = (lease ?? object).saltedTokenId ?? ''; !seen.has(id);) {
    seen.add(id);
    const token = await readToken(surviving, id);
    expiresMs = Math.min(expiresMs, token?.expiresMs || Infinity);
    id = countsAncestors ? (token?.parent ?? '') : '';
  }
  return expiresMs;
}
