/* A restore gives a token no uses back, and makes no orphan a child again. */
import { tokenRecords } from '@coffer/core-parts';
import { TOKEN_KEYS, isRecordOf } from '@coffer/core-records';
import { EMPTY } from '@coffer/core-scheduler';
import type { ComparedStates } from '../comparison/compared-states.ts';
import type { Additions } from './renewals.ts';
import { visitSavedRecords } from './saved-records.ts';

const { childKey, createdBy, encode, parseToken } = tokenRecords;

async function keepState(states: ComparedStates, key: string, added: Additions): Promise<void> {
  const { replaced, surviving } = states.views('');
  const token = await replaced.getParsed(key, parseToken);
  const renewed = added.records.get(key);
  const saved = renewed ? parseToken(renewed) : await surviving.getParsed(key, parseToken);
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
export function keepTokenStates(states: ComparedStates, added: Additions): Promise<boolean> {
  return visitSavedRecords(states, async (key, { isInReplaced }) => {
    if (isInReplaced && isRecordOf(key, TOKEN_KEYS)) await keepState(states, key, added);
  });
}
