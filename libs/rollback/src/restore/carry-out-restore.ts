import type { Log } from '@coffer/kernel';
import { canBeLost } from '@coffer/replication';
import { RequestError } from '@coffer/sdk';
import type { CommitGuard, OptimisticTransactor } from '@coffer/storage';
import { declarationOf } from '../comparison/declarations.ts';
import { mountOfKey } from '../comparison/describe-key.ts';
import type { RollbackDeps } from '../rollback-deps.ts';
import { outcomeOf } from './outcome.ts';
import type { Outcome } from './outcome.ts';
import { planRestore } from './plan-restore.ts';
import type { Restore } from './restore-comparison.ts';
import type { Changes } from './restored-states.ts';
import { ADD_FORCE, whyAccessMayReturn } from './returning-access.ts';
import { UndoneSummary } from './undone-summary.ts';

const BUSY = 'a snapshot is being restored: try again when that has ended';
const OVERTAKEN = 'nothing was restored, because the data changed during the comparison: try again';

/** Whether a plan is outdated once this record is written. Any record of a mount may be kept or reported. */
function affectsPlan(key: string): boolean {
  if (mountOfKey(key)) return true;
  const { keep, describe } = declarationOf(key, undefined)?.kind ?? {};
  return canBeLost(key) && Boolean(keep ?? describe);
}

/** The write of derived data accompanies that of the record which it follows from. */
const isReported = (key: string): boolean => affectsPlan(key) && declarationOf(key, undefined)?.kind.describe !== null;

/** A change in another system stores its intent first, so none can begin between the comparison and the switch. */
const planGuard: CommitGuard = (commit) => {
  if (commit.ops().some(({ key }) => affectsPlan(key))) throw new RequestError('unavailable', BUSY);
  return undefined;
};

/** Holds log lines back, since they say that a restore takes place, and its plan may still be rejected. */
function deferredLog(log: Log): Pick<Log, 'info' | 'warn'> & { readonly flush: () => void } {
  const lines: (() => void)[] = [];
  return {
    info: (...line) => void lines.push(() => log.info(...line)),
    warn: (...line) => void lines.push(() => log.warn(...line)),
    flush: () => lines.splice(0).forEach((write) => write()),
  };
}

/**
 * Plans a restore, logs what it undoes, and has the snapshot installed with the plan's changes.
 *
 * @param install replaces the state on every node in one step
 * @throws before any effect: as `planRestore`, or if access may come back
 */
export async function carryOutRestore(
  deps: RollbackDeps & { readonly transactor: Pick<OptimisticTransactor, 'guard' | 'settled'> },
  restore: Restore,
  install: (changes: Changes) => Promise<unknown>,
): Promise<Outcome> {
  const log = deferredLog(deps.log);
  const summary = new UndoneSummary(log, restore.doubt !== undefined);
  const missedKeys = new Set<string>();
  using cleanUp = new DisposableStack();
  if (restore.snapshot.repeatRevocations) {
    cleanUp.defer(deps.transactor.guard(planGuard));
    await deps.transactor.settled();
    // A transaction may have passed its guards just before, and be written only now.
    cleanUp.defer(
      deps.barrier.subscribe((batch) => {
        if (!batch.everything) for (const key of batch.keys.filter(isReported)) missedKeys.add(key);
      }),
    );
  }
  const plan = await planRestore(deps, restore, summary);
  if (missedKeys.size > 0) throw new RequestError('unavailable', OVERTAKEN);
  const harm = whyAccessMayReturn(restore, plan);
  if (harm) {
    const message = `nothing was restored, because ${harm}. A dry run has the details. ${ADD_FORCE}`;
    const detail = { type: 'restore-needs-force', is_ancestor: restore.doubt === undefined };
    throw new RequestError('bad-request', message, { detail });
  }
  summary.logKept(plan.kept);
  log.flush();
  await install(plan.changes);
  if (missedKeys.size > 0) summary.addUnknown('writes during the restore were not compared');
  return outcomeOf(restore, plan);
}
