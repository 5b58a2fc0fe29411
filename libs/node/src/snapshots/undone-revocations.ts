/* Finds the withdrawals that a restore undoes: a snapshot is like a new primary that lacks them. */
import type { OtherKeyring } from '@coffer/barrier';
import { leaseRecords } from '@coffer/core-leases';
import { ENDED_TOKENS, tokenRecords } from '@coffer/core-parts';
import { encodeJson } from '@coffer/core-records';
import type { RestoreResult } from '@coffer/core-system';
import { AssertionFailure, confirmedMs, isoTime } from '@coffer/kernel';
import { canBeLost } from '@coffer/replication';
import type { Fork } from '@coffer/replication';
import type { ComparedView, LostObject } from '@coffer/sdk';
import { ComparedStates } from '../replication/lost-writes/compared-states.ts';
import { findDifferences } from '../replication/lost-writes/differences.ts';
import type { Difference } from '../replication/lost-writes/differences.ts';
import { inTurns } from '../replication/lost-writes/in-turns.ts';
import { PresentState } from '../replication/lost-writes/present-state.ts';
import { RecordDescriber } from '../replication/lost-writes/record-describer.ts';
import { withSafeRequest } from '../replication/lost-writes/safe-request.ts';
import { digestOf } from '../replication/lost-writes/stored-report.ts';
import type { StoredObject } from '../replication/lost-writes/stored-report.ts';
import type { ReplicationDeps } from '../replication/replication-deps.ts';
import { keptCaller } from './kept-caller.ts';
import { keptWithdrawals } from './kept-withdrawals.ts';
import { leftoverKey } from './leftovers.ts';
import type { Leftover } from './leftovers.ts';
import { isRevocation, planRecords } from './revocation-plan.ts';
import type { ReceivedSnapshot } from './site-restore.ts';
import { UndoneSummary } from './undone-summary.ts';

/** For finding the differences, and again for describing them. Clients time out after a minute. */
const PHASE_MS_MAX = 10_000;
/** A plan must be complete, and the CLI waits for 15 minutes. */
const PLAN_PHASE_MS_MAX = 120_000;
/** Only the report of a DR failover needs these. */
const NO_FAILOVER = { id: '', snapshotPath: '', nodeId: '', promotedMs: 0, sharedTerm: Number.MAX_SAFE_INTEGER };
const CLOCK_IN_DOUBT =
  'after a clock jump or an outage, credentials may only appear expired (correct the clock, or run "coffer operator ' +
  'clock confirm")';
const NO_TRACE = 'certificates and batch tokens revoked in a mount or namespace before its deletion left no record';
const FORK = { wal: undefined, isLogComplete: false, written: new Map() };

/** A snapshot that this cluster can decrypt. */
interface Restore {
  readonly snapshot: ReceivedSnapshot;
  /** Of the snapshot, serialized. */
  readonly keyring: Uint8Array;
  /** See `Ancestry.doubt`. */
  readonly doubt: string | undefined;
}

/** What a restore installs with the snapshot. */
interface Additions {
  /** In plaintext. */
  readonly records: Map<string, Uint8Array>;
  /** The leftovers of earlier restores whose records this snapshot has. */
  readonly obsoleteKeys: Set<string>;
}

/** What the comparison has found so far. */
interface Findings extends Additions {
  readonly summary: UndoneSummary;
  /** The revocations to repeat; undefined if none are repeated. */
  readonly plan: StoredObject[] | undefined;
}

/** An object that differs, with the record that it was found in. */
interface Found {
  readonly object: LostObject;
  readonly place: Record<'namespace' | 'mount', string>;
  readonly key: string;
  readonly difference: Difference;
}

async function expiryOf(object: LostObject, key: string, restored: ComparedView): Promise<number | undefined> {
  if (object.type === 'lease') return (await restored.getParsed(key, leaseRecords.parseLease))?.expiresMs;
  if (!object.saltedTokenId) return object.expiresMs;
  return (await restored.getParsed(tokenRecords.tokenKey(object.saltedTokenId), tokenRecords.parseToken))?.expiresMs;
}

function addFinding(findings: Findings, { object, place, key, difference }: Found, nowMs: number): void {
  const { summary, plan, records, obsoleteKeys } = findings;
  const { impact, type, change, name, details = {}, remedy } = object;
  if (change === 'deleted' && (type === 'namespace' || type === 'issuer')) summary.addUnknown(NO_TRACE);
  if (impact === 'external') {
    const leftover: Leftover = { type, change, ...place, name, details, remedy, restore_time: isoTime(nowMs) };
    records.set(leftoverKey(key, name), encodeJson(leftover));
  } else if (!difference.isInFormer) obsoleteKeys.add(leftoverKey(key, name));
  if (!plan || !isRevocation(object)) return summary.add(object, place);
  const { repeat } = withSafeRequest(object, difference, true);
  plan.push({ ...object, ...place, ...NO_FAILOVER, repeat, contents: [], key, digest: digestOf(difference.current) });
}

/** @returns why the comparison is incomplete */
async function compare(
  deps: ReplicationDeps,
  { pages, callerAccessor }: ReceivedSnapshot,
  { decrypt }: OtherKeyring,
  findings: Findings,
): Promise<string | undefined> {
  const { raft, barrier, clock } = deps;
  const { summary, plan, records } = findings;
  const phaseMs = plan ? PLAN_PHASE_MS_MAX : PHASE_MS_MAX;
  // With a plan, all of the snapshot is known to precede the present state: see `ancestryOf`.
  const fork: Fork = { ...FORK, isPromotion: plan !== undefined, endMs: clock.nowMs() };
  const expiredUntilMs = Math.min(confirmedMs(clock), fork.endMs);
  const present = await PresentState.of(deps);
  let endMs = clock.monotonicMs() + phaseMs;
  const isLate = (): boolean => clock.monotonicMs() > endMs;
  const isIgnored = await present.derivedRecordCheck();
  const own = await raft.snapshot();
  const { byKey, isTruncated } = await findDifferences(
    { former: own.pages(), current: pages(), isIgnored, isLate },
    fork,
    Infinity,
  ).finally(() => own.close());
  const states = new ComparedStates(barrier, byKey, decrypt);
  const restored = states.views('').current;
  if (plan && callerAccessor)
    for await (const [key, value] of keptCaller(present.services, restored, callerAccessor)) records.set(key, value);
  const describer = new RecordDescriber(present, states, fork);
  await describer.load();
  endMs = clock.monotonicMs() + phaseMs;
  const sourceKeys: string[] = [];
  // Tokens and policies have the last keys.
  for await (const [key, difference] of inTurns([...byKey].reverse())) {
    if (isLate()) break;
    const objects = await describer.describe(key, difference).catch((): readonly LostObject[] => {
      summary.addUnknown('some records could not be read');
      return [];
    });
    for (const object of objects) {
      const hasExpired = ((await expiryOf(object, key, restored)) || Infinity) <= expiredUntilMs;
      if (plan && object.type === ENDED_TOKENS) sourceKeys.push(key);
      else if (!hasExpired)
        addFinding(findings, { object, place: await describer.locate(key), key, difference }, fork.endMs);
    }
  }
  if (plan) for (const [key, value] of await keptWithdrawals(barrier, states, sourceKeys)) records.set(key, value);
  if (isTruncated || isLate()) return 'the comparison reached its limit of time or memory';
  return expiredUntilMs < fork.endMs ? CLOCK_IN_DOUBT : undefined;
}

/**
 * Compares a snapshot with the present state, logs what it undoes, and installs it with the revocations to repeat. A
 * failed comparison does not prevent that: the present state may be damaged.
 */
export async function reportingUndone(
  deps: ReplicationDeps,
  { snapshot, keyring, doubt }: Restore,
  install: (additions: Additions) => Promise<unknown>,
): Promise<Pick<RestoreResult, 'warning' | 'plan'>> {
  const { barrier, log } = deps;
  const summary = new UndoneSummary(log);
  const unsubscribe = barrier.subscribe((batch) => {
    if (!batch.everything && batch.keys.some((key) => canBeLost(key) && !key.startsWith('core/receipts/')))
      summary.addUnknown('writes during the restore were not compared');
  });
  try {
    const plan: Findings['plan'] = snapshot.repeatRevocations && doubt === undefined ? [] : undefined;
    const findings: Findings = { summary, plan, records: new Map(), obsoleteKeys: new Set() };
    const failure = await barrier
      .withOtherKeyring(keyring, (other) => compare(deps, snapshot, other, findings))
      .catch((error: unknown) => {
        if (error instanceof AssertionFailure) throw error;
        // Its message could quote plaintext.
        return `the comparison failed (${(error as Error).name})`;
      });
    if (failure) summary.addUnknown(failure);
    for (const [key, page] of planRecords(plan ?? [])) findings.records.set(key, page);
    await install(findings);
    const { warning = '', counts: notRepeated, hasUnknown } = summary;
    if (!snapshot.repeatRevocations) return { warning };
    const hasUndone = Object.keys(notRepeated).length > 0;
    return {
      warning: hasUndone && doubt ? `Revocations were not repeated, because ${doubt}. ${warning}` : warning,
      plan: { count: plan?.length ?? 0, isComplete: !hasUnknown && !hasUndone, notRepeated },
    };
  } finally {
    unsubscribe();
  }
}
