import type { RestoreResult } from '@coffer/core-system';
import type { RestorePlan } from './plan-restore.ts';
import type { Restore } from './restore-comparison.ts';

export type Outcome = Pick<RestoreResult, 'warning' | 'plan' | 'preview'>;

/** Returns how often each kind occurs. */
export function countEach(kinds: readonly string[]): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const kind of kinds) counts[kind] = (counts[kind] ?? 0) + 1;
  return counts;
}

/** Sums up a plan for the caller. */
export function outcomeOf(
  { snapshot, doubt }: Restore,
  { summary, kept, revocations, callerWarning }: RestorePlan,
): Outcome {
  const { counts: notRepeated, hasUnknown } = summary;
  const warning = [callerWarning, summary.warning].filter(Boolean).join(' ');
  if (!snapshot.repeatRevocations) return { warning };
  const keptCounts = countEach(kept.map(({ type }) => type));
  const hasUndone = Object.keys(notRepeated).length > 0;
  return {
    warning: hasUndone && doubt ? `Revocations were not repeated, because ${doubt}. ${warning}` : warning,
    plan: { count: revocations.length, isComplete: !hasUnknown && !hasUndone, notRepeated, kept: keptCounts },
  };
}
