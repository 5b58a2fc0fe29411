import { canBeLost } from '@coffer/replication';
import { RequestError } from '@coffer/sdk';
import type { CommitGuard, OptimisticTransactor } from '@coffer/storage';
import { declarationOf } from '../comparison/declarations.ts';
import { PresentState } from '../comparison/present-state.ts';
import type { RollbackDeps } from '../rollback-deps.ts';
import { outcomeOf } from './outcome.ts';
import type { Outcome } from './outcome.ts';
import { planRestore } from './plan-restore.ts';
import type { Restore } from './restore-comparison.ts';
import type { Changes } from './restored-states.ts';
import { UndoneSummary } from './undone-summary.ts';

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
