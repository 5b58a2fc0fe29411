import type { Barrier } from '@coffer/barrier';
import { hasNamespaceIn } from '@coffer/core-namespaces';
import { TOKEN_CLEANUP, namespaceIdOfKey } from '@coffer/core-records';
import type { ComparedStates } from '../comparison/compared-states.ts';
import { inTurns } from '../comparison/in-turns.ts';

/**
 * Returns the plaintext records that keep tokens ended after a restore, and the unfinished tasks that revoke their
 * leases. No request could repeat these withdrawals: it would also end the tokens that were issued since.
 *
 * @param keptKeys of the users, roles and auth methods whose tokens have ended since the snapshot, and of the records
 *   that an engine marks with `survivesRestore`
 */
export async function keptWithdrawals(
  barrier: Pick<Barrier, 'get'>,
  states: ComparedStates,
  keptKeys: readonly string[],
): Promise<ReadonlyMap<string, Uint8Array>> {
  const restored = states.views('').surviving;
  const taskKeys = states.differences.keys().filter((key) => key.startsWith(TOKEN_CLEANUP));
  const records = new Map<string, Uint8Array>();
  for await (const key of inTurns([...keptKeys, ...taskKeys])) {
    const value = await barrier.get(key);
    // The copy is wiped after use, which the barrier's cached value must not be.
    if (value && (await hasNamespaceIn(restored, namespaceIdOfKey(key)))) records.set(key, new Uint8Array(value));
  }
  return records;
}
