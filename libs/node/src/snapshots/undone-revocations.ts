/* Finds the withdrawals that a restore undoes: a snapshot is like a new primary that lacks them. */
import type { OtherKeyring } from '@coffer/barrier';
import type { StateRecord } from '@coffer/cluster';
import { leaseRecords } from '@coffer/core-leases';
import { ENDED_TOKENS, tokenRecords } from '@coffer/core-parts';
import { namespaceIdOfKey } from '@coffer/core-records';
import type { RestoreResult } from '@coffer/core-system';
import { AssertionFailure, confirmedMs } from '@coffer/kernel';
import { canBeLost } from '@coffer/replication';
import type { Fork } from '@coffer/replication';
import type { ComparedView, LostObject } from '@coffer/sdk';
import { mountOfKey } from '../replication/describe-key.ts';
import { ComparedStates } from '../replication/lost-writes/compared-states.ts';
import { findDifferences } from '../replication/lost-writes/differences.ts';
import { inTurns } from '../replication/lost-writes/in-turns.ts';
import { PresentState } from '../replication/lost-writes/present-state.ts';
import { RecordDescriber } from '../replication/lost-writes/record-describer.ts';
import { withSafeRequest } from '../replication/lost-writes/safe-request.ts';
import { digestOf } from '../replication/lost-writes/stored-report.ts';
import type { StoredObject } from '../replication/lost-writes/stored-report.ts';
import type { ReplicationDeps } from '../replication/replication-deps.ts';
import { keptWithdrawals } from './kept-withdrawals.ts';
import { cannotRepeat } from './revocation-plan.ts';
import { UndoneSummary } from './undone-summary.ts';

/** For finding the differences, and again for describing them. Clients time out after a minute. */
const PHASE_MS_MAX = 10_000;
/** A plan must be complete, and the CLI waits for 15 minutes. */
const PLAN_PHASE_MS_MAX = 120_000;
/** Only the report of a DR failover needs these. */
const NO_FAILOVER = { id: '', snapshotPath: '', nodeId: '', promotedMs: 0, sharedTerm: Number.MAX_SAFE_INTEGER };
const OPTION = 'Next time, -repeat-revocations (API: repeat_revocations=true) can repeat revocations before serving.';
const CLOCK_IN_DOUBT =
  'after a clock jump or an outage, credentials may only appear expired (correct the clock, or run "coffer operator ' +
  'clock confirm")';
const NO_TRACE = 'certificates and batch tokens revoked in a mount or namespace before its deletion left no record';
const FORK = { wal: undefined, isLogComplete: false, written: new Map() };

type Pages = AsyncIterable<readonly StateRecord[]>;

/** What a restore installs with the snapshot, so that withdrawn access stays withdrawn. */
interface Plan {
  readonly objects: StoredObject[];
  /** See `keptWithdrawals`. */
  records: ReadonlyMap<string, Uint8Array>;
}

async function expiryOf(object: LostObject, key: string, restored: ComparedView): Promise<number | undefined> {
  if (object.type === 'lease') return (await restored.getParsed(key, leaseRecords.parseLease))?.expiresMs;
  if (!object.saltedTokenId) return object.expiresMs;
  return (await restored.getParsed(tokenRecords.tokenKey(object.saltedTokenId), tokenRecords.parseToken))?.expiresMs;
}

/** The contents of a deleted namespace or secrets engine are what the restore is meant to bring back. */
function isInDeletedContainer({ mounts, namespaces }: PresentState, key: string): boolean {
  const uuid = mountOfKey(key)?.uuid;
  return uuid === undefined ? !namespaces.some(({ id }) => id === namespaceIdOfKey(key)) : !mounts.has(uuid);
}

/** @param plan takes the withdrawals in place of the summary @returns why the comparison is incomplete */
async function compare(
  deps: ReplicationDeps,
  current: Pages,
  { decrypt }: OtherKeyring,
  summary: UndoneSummary,
  plan: Plan | undefined,
): Promise<string | undefined> {
  const { raft, barrier, clock } = deps;
  const phaseMs = plan ? PLAN_PHASE_MS_MAX : PHASE_MS_MAX;
  // With a plan, all of the snapshot is known to precede the present state: see `requireAncestor`.
  const fork: Fork = { ...FORK, isPromotion: plan !== undefined, endMs: clock.nowMs() };
  const isClockInDoubt = confirmedMs(clock) < fork.endMs;
  const present = await PresentState.of(deps);
  let endMs = clock.monotonicMs() + phaseMs;
  const isLate = (): boolean => clock.monotonicMs() > endMs;
  const isIgnored = await present.derivedRecordCheck();
  const own = await raft.snapshot();
  const { byKey, isTruncated } = await findDifferences(
    { former: own.pages(), current, isIgnored, isLate },
    fork,
    Infinity,
  ).finally(() => own.close());
  const states = new ComparedStates(barrier, byKey, decrypt);
  const describer = new RecordDescriber(present, states, fork);
  await describer.load();
  endMs = clock.monotonicMs() + phaseMs;
  const sourceKeys: string[] = [];
  // Tokens and policies have the last keys.
  for await (const [key, difference] of inTurns([...byKey].reverse())) {
    if (isLate()) break;
    if (plan && isInDeletedContainer(present, key) && !(await describer.locate(key)).mount.startsWith('auth/'))
      summary.addUnknown(NO_TRACE);
    const objects = await describer.describe(key, difference).catch((): readonly LostObject[] => {
      summary.addUnknown('some records could not be read');
      return [];
    });
    for (const object of objects) {
      // Without a plan, the summary names the user, role or auth method itself.
      if (object.type === ENDED_TOKENS) {
        sourceKeys.push(key);
        continue;
      }
      if (((await expiryOf(object, key, states.views('').current)) || Infinity) <= fork.endMs) continue;
      const place = await describer.locate(key);
      if (plan && object.impact === 'access' && object.type !== 'secret') {
        const isKept = object.change !== 'revoked' && isInDeletedContainer(present, key);
        const repeat = isKept ? undefined : withSafeRequest(object, difference, true).repeat;
        plan.objects.push({
          ...object,
          ...place,
          ...NO_FAILOVER,
          repeat,
          contents: [],
          key,
          digest: digestOf(difference.current),
        });
      } else summary.add(object, place);
    }
  }
  if (plan) plan.records = await keptWithdrawals(barrier, states, sourceKeys);
  if (isTruncated || isLate()) return 'the comparison reached its limit of time or memory';
  return isClockInDoubt ? CLOCK_IN_DOUBT : undefined;
}

/**
 * Compares a snapshot with the present state, logs what it undoes, and installs it. A failed comparison does not
 * prevent that: the present state may be damaged.
 *
 * @param keyring of the snapshot, serialized
 * @param repeats `install` gets the withdrawals to repeat, and is not called if the comparison fails
 */
export async function reportingUndone(
  deps: ReplicationDeps,
  pages: Pages,
  keyring: Uint8Array,
  repeats: boolean,
  install: (plan: Plan) => Promise<unknown>,
): Promise<Pick<RestoreResult, 'warning' | 'plan'>> {
  const { barrier, log } = deps;
  const summary = new UndoneSummary(log);
  const unsubscribe = barrier.subscribe((batch) => {
    if (!batch.everything && batch.keys.some((key) => canBeLost(key) && !key.startsWith('core/receipts/')))
      summary.addUnknown('writes during the restore were not compared');
  });
  try {
    const installed: Plan = { objects: [], records: new Map() };
    const plan = repeats ? installed : undefined;
    const failure = await barrier
      .withOtherKeyring(keyring, (other) => compare(deps, pages, other, summary, plan))
      .catch((error: unknown) => {
        if (error instanceof AssertionFailure) throw error;
        // Its message could quote plaintext.
        return `the comparison failed (${(error as Error).name})`;
      });
    if (failure && plan) throw cannotRepeat(failure);
    if (failure) summary.addUnknown(failure);
    await install(installed);
    const { warning = '', counts, hasUnknown } = summary;
    if (plan) return { warning, plan: { count: plan.objects.length, isComplete: !hasUnknown } };
    return {
      warning: Object.keys(counts).every((kind) => kind.endsWith(' secret')) ? warning : `${warning} ${OPTION}`,
    };
  } finally {
    unsubscribe();
  }
}
