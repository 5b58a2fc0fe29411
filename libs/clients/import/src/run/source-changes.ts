import { keyOf } from './journal.ts';
import type { Journal, JournalRecord } from './journal.ts';
import type { Plan } from './plan.ts';

/**
 * The parts in which the source differs from what a run has just imported. Rejections are reported by the run itself.
 * Expiry is no change: it goes on in a source without clients, and the copy expires, too.
 *
 * @param plan made after that run
 */
export function changedParts(plan: Plan, { records }: Pick<Journal, 'records'>, nowMs: number): readonly string[] {
  const hasExpired = ({ namespace, id, dependsOn = [] }: JournalRecord): boolean =>
    [id, ...dependsOn].some((each) => {
      const expires = records.get(keyOf({ namespace, id: each }))?.expires;
      return expires !== undefined && Date.parse(expires) <= nowMs;
    });
  const parts = new Set(plan.grownParts);
  for (const [key, record] of records) {
    if (record.rejected !== undefined) continue;
    if (plan.actions.has(key) || (plan.removals.has(key) && !hasExpired(record))) parts.add(record.part);
  }
  return [...parts].sort();
}
