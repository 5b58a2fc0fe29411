import type { ComparedStates } from '../comparison/compared-states.ts';
import type { Difference } from '../comparison/differences.ts';
import { inTurns } from '../comparison/in-turns.ts';

/**
 * Visits each record of a snapshot that the present state has changed or lacks. It goes on after a failure, because
 * one damaged record must not keep the revocations from being found.
 *
 * @returns whether all visits succeeded
 */
export async function visitSavedRecords(
  states: ComparedStates,
  visit: (key: string, difference: Difference) => Promise<void>,
): Promise<boolean> {
  let isComplete = true;
  for await (const [key, difference] of inTurns(states.differences)) {
    if (difference.surviving) await visit(key, difference).catch(() => (isComplete = false));
  }
  return isComplete;
}
