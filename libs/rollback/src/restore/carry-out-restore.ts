import type { RestoreResult } from '@coffer/core-system';
import { canBeLost } from '@coffer/replication';
import { declarationOf } from '../comparison/declarations.ts';
import type { RollbackDeps } from '../rollback-deps.ts';
import { planRestore } from './plan-restore.ts';
import type { RestorePlan } from './plan-restore.ts';
import type { Restore } from './restore-comparison.ts';
import type { Changes } from './restored-states.ts';
import { UndoneSummary } from './undone-summary.ts';

type Outcome = Pick<RestoreResult, 'warning' | 'plan'>;

function outcomeOf({ snapshot, doubt }: Restore, { summary, revocations, callerWarning }: RestorePlan): Outcome {
  const { counts: notRepeated, hasUnknown } = summary;
  const warning = [callerWarning, summary.warning].filter(Boolean).join(' ');
  if (!snapshot.repeatRevocations) return { warning };
  const hasUndone = Object.keys(notRepeated).length > 0;
  return {
    warning: hasUndone && doubt ? `Revocations were not repeated, because ${doubt}. ${warning}` : warning,
    plan: { count: revocations.length, isComplete: !hasUnknown && !hasUndone, notRepeated },
  };
}

/**
 * Plans a restore, logs what it undoes, and has the snapshot installed with the plan's changes.
 *
 * @param install replaces the state on every node in one step
 */
export async function carryOutRestore(
  deps: RollbackDeps,
  restore: Restore,
  install: (changes: Changes) => Promise<unknown>,
): Promise<Outcome> {
  const summary = new UndoneSummary(deps.log, restore.doubt !== undefined);
  const isReported = (key: string): boolean => canBeLost(key) && declarationOf(key, undefined)?.kind.describe !== null;
  using cleanUp = new DisposableStack();
  cleanUp.defer(
    deps.barrier.subscribe((batch) => {
      if (!batch.everything && batch.keys.some(isReported))
        summary.addUnknown('writes during the restore were not compared');
    }),
  );
  const plan = await planRestore(deps, restore, summary);
  await install(plan.changes);
  return outcomeOf(restore, plan);
}
