/*
 * Works out what a restore keeps, repeats and leaves behind. It changes nothing, so it also serves a dry run.
 *
 * 1. The keepers of the declarations write into the surviving state.
 * 2. The describers report what still differs from the replaced state.
 * 3. Of that, revocations go into a plan, and changes in other systems into the list of leftovers.
 *
 * Unless the rollback is exact, a plan that is incomplete or loses a secret for good is rejected.
 */
import { hasNamespaceIn } from '@coffer/core-namespaces';
import { ReadOnlyMountView, namespaceIdOfKey } from '@coffer/core-records';
import { AssertionFailure, confirmedMs } from '@coffer/kernel';
import type { LostObject } from '@coffer/sdk';
import type { Difference } from '../comparison/differences.ts';
import { inTurns } from '../comparison/in-turns.ts';
import { withSafeRequest } from '../comparison/safe-request.ts';
import { declaresCredentials } from '../failback/mount-exposure.ts';
import { digestOf } from '../failback/stored-report.ts';
import type { StoredObject } from '../failback/stored-report.ts';
import type { RollbackDeps } from '../rollback-deps.ts';
import { accessOfDeletedEntities, batchTokensOfNamespace } from './deleted-entities.ts';
import type { Found } from './deleted-entities.ts';
import { aliasesOfDeletedEntities, aliasesOfDisabledEntities, hasLostBlockedLogins } from './disabled-aliases.ts';
import { expiryOf } from './expiry-of.ts';
import { groupCountOfCaller, keepCaller } from './kept-caller.ts';
import { keepRetention } from './kept-retention.ts';
import { LeftoverWriter } from './leftover-writer.ts';
import { applyLostRenewals } from './lost-renewals.ts';
import { addTokensOfLeases } from './newer-tokens.ts';
import { comparisonFailure, rejectLostSecrets } from './rejections.ts';
import { beginEssentialPhase, beginPhase, compareWithSnapshot, hasPlan } from './restore-comparison.ts';
import type { Restore, RestoreComparison } from './restore-comparison.ts';
import { withRestoreRequest } from './restore-requests.ts';
import type { Changes } from './restored-states.ts';
import { isRevocation, planRecords } from './revocation-plan.ts';
import { runKeepers } from './run-keepers.ts';
import type { KeptEntry } from './run-keepers.ts';
import type { UndoneSummary } from './undone-summary.ts';

/** Only the report of a DR failover needs these. */
const NO_FAILOVER = { id: '', snapshotPath: '', nodeId: '', promotedMs: 0, sharedTerm: Number.MAX_SAFE_INTEGER };
const CLOCK_IN_DOUBT =
  'after a clock jump or an outage, credentials may only appear expired (correct the clock, or run "coffer operator ' +
  'clock confirm")';
const NO_TRACE = 'the certificates that a CA has revoked left no record when its mount or namespace was deleted';
const TOO_MANY_DELETIONS = 'more disabled entities were deleted since the snapshot than Coffer remembers';
const UNREADABLE = 'some records could not be read';
const LIMIT_REACHED = 'the comparison reached its time limit';
const LOST_KEY = {
  impact: 'external',
  remedy:
    'This key material is gone. If data or certificates depend on it, restore a later snapshot into an isolated ' +
    'cluster, and export it or decrypt the data there. Otherwise replace all that was made with it.',
} as const;

export interface RestorePlan {
  /** To be installed with the snapshot. They include the records of the revocations and the leftovers. */
  readonly changes: Changes;
  kept: readonly KeptEntry[];
  /** To be repeated before any node serves. */
  readonly revocations: StoredObject[];
  /** What is rolled back, not repeated, left in other systems, or unknown. */
  readonly summary: UndoneSummary;
  /** Why the caller's token is not kept, or may lack rights. */
  callerWarning?: string | undefined;
  /** Why withdrawals of access were lost without a trace, so that the plan cannot even name them. */
  untracedCause?: string;
}

class Planner {
  readonly #comparison: RestoreComparison;
  readonly #plan: RestorePlan;
  readonly #leftovers: LeftoverWriter;
  readonly #hasFormerDerivationKey: boolean;
  /** The objects whose secrets only the replaced state has. */
  readonly #lostSecrets: Found[] = [];
  /** An engine that issues credentials without leases has been disabled since. */
  #hasDisabledIssuer = false;
  /** What expires up to this time has ended anyway. */
  readonly #expiredUntilMs: number;

  constructor(comparison: RestoreComparison, plan: RestorePlan, hasFormerDerivationKey: boolean) {
    this.#comparison = comparison;
    this.#plan = plan;
    this.#leftovers = new LeftoverWriter(comparison);
    this.#hasFormerDerivationKey = hasFormerDerivationKey;
    this.#expiredUntilMs = Math.min(confirmedMs(comparison.deps.clock), comparison.nowMs);
  }

  async run(): Promise<void> {
    const { deps, restore, states, priorityOf, nowMs, isTruncated, isBulkTruncated } = this.#comparison;
    const { summary } = this.#plan;
    const { repeatRevocations } = restore.snapshot;
    await keepRetention(states, restore.systemPrefix).catch((error: unknown) => this.#noteFailure(error));
    if (repeatRevocations) await this.#keep();
    const isLate = beginEssentialPhase(deps, restore);
    // Tokens and policies have the last keys.
    const { essential = [], bulk = [] } = Object.groupBy([...states.differences].reverse(), ([key]) => priorityOf(key));
    await this.#report(essential, isLate);
    if (repeatRevocations) {
      rejectLostSecrets(this.#lostSecrets);
      await this.#reportAccessOfEntities();
    }
    if (isTruncated || isLate()) summary.addUnknown(LIMIT_REACHED);
    else if (this.#expiredUntilMs < nowMs) summary.addUnknown(CLOCK_IN_DOUBT);
    const isBulkLate = repeatRevocations ? beginPhase(deps) : isLate;
    await this.#report(bulk, isBulkLate);
    if (!isBulkTruncated && !isBulkLate()) return;
    summary.notePartialRollback();
    // The CAs of a disabled mount count as bulk records, so they may not have been compared.
    if (this.#hasDisabledIssuer) this.#noteUntraced(NO_TRACE);
  }

  #noteUntraced(cause: string): void {
    this.#plan.untracedCause = cause;
    this.#plan.summary.addUnknown(cause);
  }

  /** Whether the plan can do without a record, since it neither ends a credential nor holds one. */
  #isDispensable(key: string): boolean {
    const { priorityOf, declarationOf } = this.#comparison;
    return priorityOf(key) !== 'essential' || !declarationOf(key)?.kind.describe;
  }

  /** @param key of the record that could not be compared @throws unless the restore can go on without it */
  #noteFailure(error: unknown, key?: string): undefined {
    if (error instanceof AssertionFailure) throw error;
    const isDispensable = key !== undefined && this.#isDispensable(key);
    if (this.#comparison.restore.snapshot.repeatRevocations && !isDispensable) throw comparisonFailure(error, key);
    this.#plan.summary.addUnknown(UNREADABLE);
    return undefined;
  }

  readonly #describe = (key: string, difference: Difference): Promise<readonly LostObject[]> =>
    this.#comparison.describer.describe(key, difference).catch((error: unknown) => this.#noteFailure(error, key) ?? []);

  async #keep(): Promise<void> {
    const { deps, restore, present, states } = this.#comparison;
    const { services } = present;
    const { summary } = this.#plan;
    const accessor = hasPlan(restore) ? restore.snapshot.callerAccessor : undefined;
    const ofCaller = { services, states, describe: this.#describe };
    const groupCount = accessor ? await groupCountOfCaller(ofCaller, accessor) : undefined;
    this.#plan.kept = await runKeepers(this.#comparison, (reason) => summary.addUnknown(reason));
    await applyLostRenewals(deps.barrier, states);
    if (accessor) this.#plan.callerWarning = await keepCaller(ofCaller, accessor, groupCount);
    await addTokensOfLeases(services, states);
  }

  async #report(differences: readonly (readonly [string, Difference])[], isLate: () => boolean): Promise<void> {
    for await (const [key, difference] of inTurns(differences)) {
      if (isLate()) return;
      await this.#reportRecord(key, difference).catch((error: unknown) => this.#noteFailure(error, key));
    }
  }

  async #reportRecord(key: string, difference: Difference): Promise<void> {
    const { restore, describer } = this.#comparison;
    for (const described of await describer.describe(key, difference)) {
      const object = await this.#withEffect(described, key);
      if (!object) continue;
      const found = { object, place: await describer.locate(key), key, difference };
      if (object.impact === 'key') await this.#addLeftover({ ...found, object: { ...object, ...LOST_KEY } });
      else if (object.impact === 'external') await this.#addLeftover(found);
      else await this.#addFinding(found);
      if (hasPlan(restore) && object.type === 'namespace' && object.change === 'deleted')
        await this.#addFinding(batchTokensOfNamespace(found));
      // In another history, the record may never have existed.
      const remedy = restore.doubt === undefined ? object.leftoverRemedy : undefined;
      if (remedy) await this.#addUncertain({ ...found, object: { ...object, impact: 'external', remedy } });
    }
  }

  /** Returns an object with the request that repeats it, or undefined if its rollback has no effect. */
  async #withEffect(described: LostObject, key: string): Promise<LostObject | undefined> {
    const { deps, restore, states, describer } = this.#comparison;
    const { surviving } = states.views('');
    const replaced = new ReadOnlyMountView(deps.barrier, '');
    const facts = { states, replaced, hasFormerDerivationKey: this.#hasFormerDerivationKey };
    const object = hasPlan(restore) ? await withRestoreRequest(described, key, facts) : described;
    if (!object) return undefined;
    if (isRevocation(object) && !(await hasNamespaceIn(surviving, namespaceIdOfKey(key)))) return undefined;
    // A token is accepted until the expiry of its ancestor has been carried out, which may take a while.
    const countsAncestors = !hasPlan(restore) || object.type === 'lease';
    if ((await expiryOf(object, key, surviving, countsAncestors)) <= this.#expiredUntilMs) return undefined;
    return (await describer.belongsToImportSource(object, key)) ? undefined : object;
  }

  async #addLeftover(found: Found): Promise<void> {
    const isOwn = await this.#leftovers.add(found);
    if (isOwn) this.#plan.summary.add(found.object, found.place);
    if (await this.#losesSecret(found, isOwn)) this.#lostSecrets.push(found);
  }

  /** @param isOwn false if the original of this copy has the secret too, unless the copy has made it */
  async #losesSecret({ object, key }: Found, isOwn: boolean): Promise<boolean> {
    const { restore, describer, isWrittenSince } = this.#comparison;
    if (!object.isOnlyCopy || (await describer.belongsToImportSource(object, key))) return false;
    // A newer snapshot has the successor of a secret that both states had.
    const isSuperseded = restore.newer === 'snapshot' && object.change !== 'created';
    return (isOwn && !isSuperseded) || isWrittenSince(key);
  }

  async #addUncertain(found: Found): Promise<void> {
    if (!(await this.#comparison.describer.belongsToImportSource(found.object, found.key)))
      await this.#addLeftover(found);
  }

  async #addFinding({ object, place, key, difference }: Found): Promise<void> {
    const { summary, revocations } = this.#plan;
    const isDisabledIssuer = await this.#isDisabledIssuer(object);
    this.#hasDisabledIssuer ||= isDisabledIssuer;
    // A mount that is still being emptied may have lost its revocations before its CAs.
    if (object.hasLostRevocations || (isDisabledIssuer && difference.isInReplaced)) this.#noteUntraced(NO_TRACE);
    // This snapshot has the record that an earlier restore rolled back.
    if (!difference.isInReplaced) this.#leftovers.remove(key, object.name);
    if (!hasPlan(this.#comparison.restore) || !isRevocation(object)) return summary.add(object, place);
    // With a plan, the snapshot precedes the present state, also where it lacks a record.
    const { repeat } = withSafeRequest(object, { isFromBeforeFork: true }, true);
    const digest = digestOf(await this.#comparison.states.savedCiphertext(key, difference));
    revocations.push({ ...object, ...place, ...NO_FAILOVER, repeat, contents: [], key, digest });
  }

  async #isDisabledIssuer({ type, change, details }: LostObject): Promise<boolean> {
    if (type !== 'mount' || change !== 'disabled') return false;
    return declaresCredentials(await this.#comparison.deps.plugins.engine('secret', String(details?.type)));
  }

  /** Adds the access that comes back with an entity's record, though no record of its own differs. */
  async #reportAccessOfEntities(): Promise<void> {
    const { present, states, describer } = this.#comparison;
    for (const find of [accessOfDeletedEntities, aliasesOfDisabledEntities, aliasesOfDeletedEntities])
      for await (const found of find(present, states, describer)) await this.#addFinding(found);
    if (await hasLostBlockedLogins(present, states)) this.#noteUntraced(TOO_MANY_DELETIONS);
  }
}

/**
 * In an exact rollback, a comparison that fails returns the plan as far as it got, with the reason in its summary: the
 * present state may be damaged, and the restore its repair.
 *
 * @param summary logs what is added to it
 * @throws RequestError `bad-request` for any other restore whose comparison fails, or that would lose a secret
 */
export async function planRestore(deps: RollbackDeps, restore: Restore, summary: UndoneSummary): Promise<RestorePlan> {
  const { barrier } = deps;
  const plan: RestorePlan = { changes: new Map(), kept: [], revocations: [], summary };
  try {
    await barrier.withOtherKeyring(restore.keyring, async (keyring) => {
      const comparison = await compareWithSnapshot(deps, restore, keyring, plan.changes);
      await new Planner(comparison, plan, keyring.derivationVersion < barrier.derivationVersion()).run();
    });
  } catch (error) {
    if (error instanceof AssertionFailure) throw error;
    if (restore.snapshot.repeatRevocations) throw comparisonFailure(error);
    // Its message could quote plaintext.
    summary.addUnknown(`the comparison failed (${(error as Error).name})`);
  }
  for (const [key, page] of planRecords(plan.revocations)) plan.changes.set(key, page);
  return plan;
}
