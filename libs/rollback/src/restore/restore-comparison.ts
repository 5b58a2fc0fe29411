/* Compares a snapshot with the present state. The snapshot is like a new primary that lacks the later writes. */
import type { OtherKeyring } from '@coffer/barrier';
import { LEFTOVERS_PREFIX } from '@coffer/core-records';
import type { Fork } from '@coffer/replication';
import type { Declaration } from '../comparison/declarations.ts';
import { mountOfKey } from '../comparison/describe-key.ts';
import { findDifferences } from '../comparison/differences.ts';
import type { Differences, Priority } from '../comparison/differences.ts';
import { PresentState } from '../comparison/present-state.ts';
import { RecordDescriber } from '../comparison/record-describer.ts';
import { storedTerm } from '../comparison/stored-term.ts';
import type { RollbackDeps } from '../rollback-deps.ts';
import type { ComparedSnapshot } from './compared-snapshot.ts';
import { RestoredStates } from './restored-states.ts';
import type { Changes } from './restored-states.ts';

/** For each phase of the work that only serves the report. Clients time out after a minute. */
const PHASE_MS_MAX = 10_000;
const FORK = { wal: undefined, isLogComplete: false, written: new Map() };

/** A snapshot that this cluster can decrypt, and how it relates to the present state. */
export interface Restore {
  readonly snapshot: ComparedSnapshot;
  /** Of the snapshot, serialized. */
  readonly keyring: Uint8Array;
  /** Why the present state is not known to descend from the snapshot. */
  readonly doubt: string | undefined;
  /**
   * The state that knows other systems as they are later, if that is known. A descendant always does. Whatever this
   * says, a record is newer than the snapshot's if this cluster has written it since the two parted.
   */
  readonly newer: 'present' | 'snapshot' | undefined;
  /** The storage prefix of the `sys/` mount. */
  readonly systemPrefix: string;
}

export interface RestoreComparison extends Omit<Differences, 'byKey'> {
  readonly deps: RollbackDeps;
  readonly restore: Restore;
  readonly present: PresentState;
  readonly states: RestoredStates;
  readonly describer: RecordDescriber;
  readonly declarationOf: (key: string) => Declaration | undefined;
  readonly priorityOf: (key: string) => Priority;
  /** Whether a present record was written after the two states parted. A promotion or a restore rotates the key. */
  readonly isWrittenSince: (key: string) => Promise<boolean>;
  /** When the comparison began. */
  readonly nowMs: number;
}

/** Whether a restore repeats revocations. All of the snapshot then precedes the present state. */
export const hasPlan = ({ snapshot, doubt }: Restore): boolean => snapshot.repeatRevocations && doubt === undefined;

/** Begins a phase, and returns the function that tells whether its time is over. */
export function beginPhase({ clock }: RollbackDeps): () => boolean {
  const endMs = clock.monotonicMs() + PHASE_MS_MAX;
  return () => clock.monotonicMs() > endMs;
}

/** What is kept or repeated must be complete, so such a phase has a time limit only in an exact rollback. */
export const beginEssentialPhase = (deps: RollbackDeps, { snapshot }: Restore): (() => boolean) =>
  snapshot.repeatRevocations ? () => false : beginPhase(deps);

function priorityOfRecord(key: string, declared: Declaration | undefined, present: PresentState): Priority {
  const { keep, describe, isBulk } = declared?.kind ?? {};
  if (key.startsWith(LEFTOVERS_PREFIX)) return 'ignored';
  if (keep) return 'essential';
  if (isBulk) return describe === null ? 'ignored' : 'bulk';
  // Describers list the indexes of the core.
  if (!mountOfKey(key) || describe) return 'essential';
  if (describe === null) return 'ignored';
  // An auth method that was disabled since comes back with credentials that have ended.
  return key.startsWith('auth/') && !present.mountOf(key) ? 'essential' : 'bulk';
}

/** @param changes gets what is written to the surviving state */
export async function compareWithSnapshot(
  deps: RollbackDeps,
  restore: Restore,
  { decrypt, sharedTerm }: OtherKeyring,
  changes: Changes,
): Promise<RestoreComparison> {
  const { pages, lookup } = restore.snapshot;
  const nowMs = deps.clock.nowMs();
  const fork: Fork = { ...FORK, isPromotion: hasPlan(restore), endMs: nowMs };
  const present = await PresentState.of(deps);
  const isLate = beginEssentialPhase(deps, restore);
  const declarationOf = await present.declarations();
  const priorityOf = (key: string): Priority => priorityOfRecord(key, declarationOf(key), present);
  const own = await deps.raft.snapshot();
  const sides = { replaced: own.pages(), surviving: pages(), priorityOf, isLate, canReadAgain: true };
  const { byKey, isTruncated, isBulkTruncated } = await findDifferences(sides, fork, Infinity).finally(() =>
    own.close(),
  );
  const isComplete = { essential: !isTruncated, bulk: !isTruncated && !isBulkTruncated, ignored: false };
  const isCompared = (key: string): boolean => isComplete[priorityOf(key)];
  const states = new RestoredStates(deps.barrier, { differences: byKey, decrypt, lookup, isCompared }, changes);
  const describer = new RecordDescriber(present, states, fork);
  await describer.load();
  const isWrittenSince = async (key: string): Promise<boolean> =>
    ((await storedTerm(deps.raft, key)) ?? 0) > sharedTerm;
  const ofRecords = { declarationOf, priorityOf, isWrittenSince };
  return { deps, restore, present, states, describer, ...ofRecords, nowMs, isTruncated, isBulkTruncated };
}
