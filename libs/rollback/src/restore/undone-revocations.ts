/* Finds the withdrawals that a restore undoes: a snapshot is like a new primary that lacks them. */
import type { OtherKeyring } from '@coffer/barrier';
import { encodeJson } from '@coffer/core-records';
import type { OwnedWork } from '@coffer/core-records';
import type { RestoreResult } from '@coffer/core-system';
import { ENDED_TOKENS } from '@coffer/core-tokens';
import { AssertionFailure, confirmedMs, isoTime } from '@coffer/kernel';
import { TAKEOVER_PENDING_KEY, canBeLost } from '@coffer/replication';
import type { Fork } from '@coffer/replication';
import type { ComparedView, LostObject } from '@coffer/sdk';
import { ComparedStates } from '../comparison/compared-states.ts';
import { declarationOf } from '../comparison/declarations.ts';
import { mountOfKey } from '../comparison/describe-key.ts';
import { findDifferences } from '../comparison/differences.ts';
import type { Difference } from '../comparison/differences.ts';
import { inTurns } from '../comparison/in-turns.ts';
import { PresentState } from '../comparison/present-state.ts';
import { RecordDescriber } from '../comparison/record-describer.ts';
import { withSafeRequest } from '../comparison/safe-request.ts';
import { digestOf } from '../failback/stored-report.ts';
import type { StoredObject } from '../failback/stored-report.ts';
import type { RollbackDeps } from '../rollback-deps.ts';
import type { ComparedSnapshot } from './compared-snapshot.ts';
import { accessOfDeletedEntities } from './deleted-entities.ts';
import type { Found } from './deleted-entities.ts';
import { aliasesOfDisabledEntities } from './disabled-aliases.ts';
import { keepCaller } from './kept-caller.ts';
import { expiryOf, keepExpiries } from './kept-expiries.ts';
import { keepRetention } from './kept-retention.ts';
import { keepTokenStates } from './kept-token-state.ts';
import { keptWithdrawals } from './kept-withdrawals.ts';
import { leftoverKey } from './leftovers.ts';
import type { StoredLeftover } from './leftovers.ts';
import { renewalsOfLease } from './renewals.ts';
import type { Additions } from './renewals.ts';
import { withRestoreRequest } from './restore-requests.ts';
import { isRevocation, planRecords } from './revocation-plan.ts';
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
const UNREADABLE = 'some records could not be read';
const FORK = { wal: undefined, isLogComplete: false, written: new Map() };

/** A snapshot that this cluster can decrypt. */
interface Restore {
  readonly snapshot: ComparedSnapshot;
  /** Of the snapshot, serialized. */
  readonly keyring: Uint8Array;
  /** See `Ancestry.doubt`. */
  readonly doubt: string | undefined;
  /** The storage prefix of the `sys/` mount. */
  readonly systemPrefix: string;
}

/** What the comparison has found so far. */
interface Findings extends Additions {
  readonly summary: UndoneSummary;
  /** The revocations to repeat; undefined if none are repeated. */
  readonly plan: StoredObject[] | undefined;
  /** Why the caller's token is not kept. */
  callerWarning?: string | undefined;
}

/** Returns the `createdOn` of the leftover of a record. */
type OwnerOf = (key: string) => Promise<string | undefined>;

/** Before a takeover, a change that the snapshot lacks may be the original's, which still has its record. */
async function ownerCheck(
  { raft }: RollbackDeps,
  { snapshot, doubt }: Restore,
  states: ComparedStates,
): Promise<OwnerOf> {
  const ownId = raft.clusterId();
  const isCopy = (await raft.get(TAKEOVER_PENDING_KEY)) !== undefined;
  const isAllOwn = !isCopy || (doubt === undefined && snapshot.meta.ClusterID === ownId);
  return async (key) => (isAllOwn ? ownId : (await states.views('').replaced.getJson<OwnedWork>(key))?.createdOn);
}

async function addLeftover(
  { records, summary }: Findings,
  { object, place, key }: Found,
  present: ComparedView,
  origin: Pick<StoredLeftover, 'restore_time' | 'createdOn'>,
): Promise<void> {
  const { type, change, name, details = {}, remedy } = object;
  const renewals =
    type === 'lease' ? await renewalsOfLease(present, key).catch(() => void summary.addUnknown(UNREADABLE)) : undefined;
  const leftover: StoredLeftover = { type, change, ...place, name, details, remedy, ...origin, renewals };
  records.set(leftoverKey(key, name), encodeJson(leftover));
}

function addFinding({ summary, plan, obsoleteKeys }: Findings, { object, place, key, difference }: Found): void {
  const { type, change, name } = object;
  if (change === 'deleted' && (type === 'namespace' || type === 'issuer')) summary.addUnknown(NO_TRACE);
  // This snapshot has the record that an earlier restore rolled back.
  if (!difference.isInReplaced) obsoleteKeys.add(leftoverKey(key, name));
  if (!plan || !isRevocation(object)) return summary.add(object, place);
  // With a plan, the snapshot precedes the present state, also where it lacks a record.
  const { repeat } = withSafeRequest(object, { isFromBeforeFork: true }, true);
  plan.push({ ...object, ...place, ...NO_FAILOVER, repeat, contents: [], key, digest: digestOf(difference.surviving) });
}

/** Adds the access that comes back with an entity's record, though no record of its own differs. */
async function addAccessOfEntities(
  findings: Findings,
  { present, states, describer }: { present: PresentState; states: ComparedStates; describer: RecordDescriber },
  isLate: () => boolean,
): Promise<void> {
  for (const find of [accessOfDeletedEntities, aliasesOfDisabledEntities]) {
    for await (const found of find(present, states, describer)) {
      addFinding(findings, found);
      if (isLate()) return;
    }
  }
}

/** @returns why the comparison is incomplete */
async function compare(
  deps: RollbackDeps,
  restore: Restore,
  { decrypt, derivationVersion }: OtherKeyring,
  findings: Findings,
): Promise<string | undefined> {
  const { raft, barrier, clock } = deps;
  const { pages, callerAccessor, repeatRevocations } = restore.snapshot;
  const { summary, plan, records } = findings;
  const phaseMs = plan ? PLAN_PHASE_MS_MAX : PHASE_MS_MAX;
  // With a plan, all of the snapshot is known to precede the present state: see `ancestryOf`.
  const fork: Fork = { ...FORK, isPromotion: plan !== undefined, endMs: clock.nowMs() };
  const expiredUntilMs = Math.min(confirmedMs(clock), fork.endMs);
  const present = await PresentState.of(deps);
  let endMs = clock.monotonicMs() + phaseMs;
  const isLate = (): boolean => clock.monotonicMs() > endMs;
  const declared = await present.declarations();
  const isIgnored = (key: string): boolean => mountOfKey(key) !== undefined && declared(key)?.kind.describe === null;
  const own = await raft.snapshot();
  const { byKey, isTruncated } = await findDifferences(
    { replaced: own.pages(), surviving: pages(), isIgnored, isLate },
    fork,
    Infinity,
  ).finally(() => own.close());
  const states = new ComparedStates(barrier, byKey, decrypt);
  const describer = new RecordDescriber(present, states, fork);
  await describer.load();
  const describe = (key: string, difference: Difference): Promise<readonly LostObject[]> =>
    describer.describe(key, difference).catch(() => {
      summary.addUnknown(UNREADABLE);
      return [];
    });
  await keepRetention(states, restore.systemPrefix, findings).catch(() => summary.addUnknown(UNREADABLE));
  if (repeatRevocations && !(await keepExpiries(states, plan !== undefined, findings))) summary.addUnknown(UNREADABLE);
  if (plan && !(await keepTokenStates(states, findings))) summary.addUnknown(UNREADABLE);
  const { services } = present;
  if (plan && callerAccessor)
    findings.callerWarning = await keepCaller({ services, states, describe }, callerAccessor, records);
  const ownerOf = await ownerCheck(deps, restore, states);
  endMs = clock.monotonicMs() + phaseMs;
  const keptKeys: string[] = [];
  const facts = { states, hasFormerDerivationKey: derivationVersion < barrier.derivationVersion() };
  // Tokens and policies have the last keys.
  for await (const [key, difference] of inTurns([...byKey].reverse())) {
    if (isLate()) break;
    for (const described of await describe(key, difference)) {
      const object = plan ? await withRestoreRequest(described, facts) : described;
      if (!object) continue;
      // A token is accepted until the expiry of its ancestor has been carried out, which may take a while.
      const countsAncestors = !plan || object.type === 'lease';
      const expiresMs = await expiryOf(object, key, states.views('').surviving, findings, countsAncestors);
      if (expiresMs <= expiredUntilMs) continue;
      if (await describer.belongsToImportSource(object, key)) continue;
      const found = { object, place: await describer.locate(key), key, difference };
      if (plan && (object.type === ENDED_TOKENS || object.survivesRestore)) keptKeys.push(key);
      else if (object.impact !== 'external') addFinding(findings, found);
      else {
        const createdOn = await ownerOf(key);
        await addLeftover(findings, found, states.views('').replaced, { restore_time: isoTime(fork.endMs), createdOn });
        if (createdOn === raft.clusterId()) summary.add(object, found.place);
      }
    }
  }
  if (plan) for (const [key, value] of await keptWithdrawals(barrier, states, keptKeys)) records.set(key, value);
  if (repeatRevocations) await addAccessOfEntities(findings, { present, states, describer }, isLate);
  if (isTruncated || isLate()) return 'the comparison reached its limit of time or memory';
  return expiredUntilMs < fork.endMs ? CLOCK_IN_DOUBT : undefined;
}

/**
 * Compares a snapshot with the present state, logs what it undoes, and installs it with the revocations to repeat. A
 * failed comparison does not prevent that: the present state may be damaged.
 */
export async function reportingUndone(
  deps: RollbackDeps,
  restore: Restore,
  install: (additions: Additions) => Promise<unknown>,
): Promise<Pick<RestoreResult, 'warning' | 'plan'>> {
  const { barrier, log } = deps;
  const { snapshot, keyring, doubt } = restore;
  const summary = new UndoneSummary(log, doubt !== undefined);
  const unsubscribe = barrier.subscribe((batch) => {
    if (
      !batch.everything &&
      batch.keys.some((key) => canBeLost(key) && declarationOf(key, undefined)?.kind.describe !== null)
    )
      summary.addUnknown('writes during the restore were not compared');
  });
  try {
    const plan: Findings['plan'] = snapshot.repeatRevocations && doubt === undefined ? [] : undefined;
    const findings: Findings = { summary, plan, records: new Map(), obsoleteKeys: new Set() };
    const failure = await barrier
      .withOtherKeyring(keyring, (other) => compare(deps, restore, other, findings))
      .catch((error: unknown) => {
        if (error instanceof AssertionFailure) throw error;
        // Its message could quote plaintext.
        return `the comparison failed (${(error as Error).name})`;
      });
    if (failure) summary.addUnknown(failure);
    for (const [key, page] of planRecords(plan ?? [])) findings.records.set(key, page);
    await install(findings);
    const { counts: notRepeated, hasUnknown } = summary;
    const warning = [findings.callerWarning, summary.warning].filter(Boolean).join(' ');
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
