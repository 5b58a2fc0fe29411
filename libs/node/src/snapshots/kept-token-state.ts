/* A restore gives a token no uses back, and makes no orphan a child again. */
import { tokenRecords } from '@coffer/core-parts';
import { TOKEN_KEYS, isRecordOf } from '@coffer/core-records';
import { EMPTY } from '@coffer/core-scheduler';
import type { ComparedStates } from '../replication/lost-writes/compared-states.ts';
import { inTurns } from '../replication/lost-writes/in-turns.ts';
import type { Additions } from './kept-expiries.ts';

const { childKey, createdBy, encode, parseToken } = tokenRecords;

async function keepState(states: ComparedStates, key: string, added: Additions): Promise<void> {
  const { former: present, current: restored } = states.views('');
  const token = await present.getParsed(key, parseToken);
  const renewed = added.records.get(key);
  const saved = renewed ? parseToken(renewed) : await restored.getParsed(key, parseToken);
  // A custom ID may have been given to a new token. The end of a token is repeated as a revocation.
  if (!saved || token?.accessor !== saved.accessor || token.revoking || token.numUses < 0) return;
  const { saltedId, numUses, parent, creator } = token;
  if (numUses === saved.numUses && parent === saved.parent) return;
  added.records.set(key, encode({ ...saved, numUses, parent, ...(creator && { creator }) }));
  if (parent === saved.parent) return;
  added.obsoleteKeys.add(childKey(saved.parent, saltedId));
  if (creator) added.records.set(createdBy(creator) + saltedId, EMPTY);
}

/**
 * Call it after `keepExpiries`, and only if the present state descends from the snapshot.
 *
 * @returns whether all records could be read
 */
export async function keepTokenStates(states: ComparedStates, added: Additions): Promise<boolean> {
  let isComplete = true;
  for await (const [key, { isInFormer, current }] of inTurns(states.differences)) {
    if (!isInFormer || !current || !isRecordOf(key, TOKEN_KEYS)) continue;
    // One damaged record must not keep the revocations from being found.
    await keepState(states, key, added).catch(() => (isComplete = false));
  }
  return isComplete;
}
