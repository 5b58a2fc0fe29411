import type { RestoreResult } from '@coffer/core-system';
import { canBeLost } from '@coffer/replication';
import { RequestError } from '@coffer/sdk';
import type { CommitGuard, OptimisticTransactor } from '@coffer/storage';
import { declarationOf } from '../comparison/declarations.ts';
import { PresentState } from '../comparison/present-state.ts';
import type { RollbackDeps } from '../rollback-deps.ts';
import { planRestore } from './plan-restore.ts';
import type { RestorePlan } from './plan-restore.ts';
import type { Restore } from './restore-comparison.ts';
import type { Changes } from './restored-states.ts';
import type { KeptEntry } from './run-keepers.ts';
import { UndoneSummary } from './undone-summary.ts';

type Outcome = Pick<RestoreResult, 'warning' | 'plan'>;

function countByType(kept: readonly KeptEntry[]): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const { type } of kept) counts[type] = (counts[type] ?? 0) + 1;
  return counts;
}

/**
 * Returns a guard that rejects the writes which the plan would miss. A change in another system stores its intent
 * first, so none can begin between the comparison and the switch.
 */
async function keptRecordsGuard(deps: RollbackDeps): Promise<CommitGuard> {
  // If the present state is too damaged to list its mounts, the comparison reports that.
  const declared = await PresentState.of(deps)
    .then((present) => present.declarations())
    .catch(() => (key: string) => declarationOf(key, undefined));
  return (commit) => {
    if (!commit.ops().some(({ key }) => declared(key)?.kind.keep)) return undefined;
    throw new RequestError('unavailable', 'a snapshot is being restored: try again when that has ended');
  };
}

function outcomeOf({ snapshot, doubt }: Restore, { summary, kept, revocations, callerWarning }: RestorePlan): Outcome {
  const { counts: notRepeated, hasUnknown } = summary;
  const warning = [callerWarning, summary.warning].filter(Boolean).join(' ');
  if (!snapshot.repeatRevocations) return { warning };
  const hasUndone = Object.keys(notRepeated).length > 0;
  return {
    warning: hasUndone && doubt ? `Revocations were not repeated, because ${doubt}. ${warning}` : warning,
    plan: { count: revocations.length, isComplete: !hasUnknown && !hasUndone, notRepeated, kept: countByType(kept) },
  };
}

/**
 * Plans a restore, logs what it undoes, and has the snapshot installed with the plan's changes.
 *
 * @param install replaces the state on every node in one step
 */
export async function carryOutRestore(
  deps: RollbackDeps & { readonly transactor: Pick<OptimisticTransactor, 'guard'> },
  restore: Restore,
  install: (changes: Changes) => Promise<unknown>,
): Promise<Outcome> {
  const summary = new UndoneSummary(deps.log, restore.doubt !== undefined);
  const isReported = (key: string): boolean => canBeLost(key) && declarationOf(key, undefined)?.kind.describe !== null;
  using cleanUp = new DisposableStack();
  if (restore.snapshot.repeatRevocations && restore.isPresentNewer)
    cleanUp.defer(deps.transactor.guard(await keptRecordsGuard(deps)));
  cleanUp.defer(
    deps.barrier.subscribe((batch) => {
      if (!batch.everything && batch.keys.some(isReported))
        summary.addUnknown('writes during the restore were not compared');
    }),
  );
  const plan = await planRestore(deps, restore, summary);
  await install(plan.changes);
  summary.logKept(plan.kept);
  return outcomeOf(restore, plan);
}
