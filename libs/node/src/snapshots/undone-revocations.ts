/* Finds the withdrawals that a restore undoes: a snapshot is like a new primary that lacks them. */
import type { OtherKeyring } from '@coffer/barrier';
import type { StateRecord } from '@coffer/cluster';
import { leaseRecords } from '@coffer/core-leases';
import { tokenRecords } from '@coffer/core-parts';
import { AssertionFailure } from '@coffer/kernel';
import { canBeLost } from '@coffer/replication';
import type { Fork } from '@coffer/replication';
import type { ComparedView, LostObject } from '@coffer/sdk';
import { ComparedStates } from '../replication/lost-writes/compared-states.ts';
import { findDifferences } from '../replication/lost-writes/differences.ts';
import { inTurns } from '../replication/lost-writes/in-turns.ts';
import { PresentState } from '../replication/lost-writes/present-state.ts';
import { RecordDescriber } from '../replication/lost-writes/record-describer.ts';
import type { ReplicationDeps } from '../replication/replication-deps.ts';
import { UndoneSummary } from './undone-summary.ts';

/** For finding the differences, and again for describing them. Clients time out after a minute. */
const PHASE_MS_MAX = 10_000;
const FORK = { wal: undefined, isPromotion: false, isLogComplete: false, written: new Map() };

type Pages = AsyncIterable<readonly StateRecord[]>;

async function expiryOf(object: LostObject, key: string, restored: ComparedView): Promise<number | undefined> {
  if (object.type === 'lease') return (await restored.getParsed(key, leaseRecords.parseLease))?.expiresMs;
  if (!object.saltedTokenId) return object.expiresMs;
  return (await restored.getParsed(tokenRecords.tokenKey(object.saltedTokenId), tokenRecords.parseToken))?.expiresMs;
}

async function compare(
  deps: ReplicationDeps,
  current: Pages,
  { decrypt }: OtherKeyring,
  summary: UndoneSummary,
): Promise<void> {
  const { raft, barrier, clock } = deps;
  const fork: Fork = { ...FORK, endMs: clock.nowMs() };
  const present = await PresentState.of(deps);
  let endMs = clock.monotonicMs() + PHASE_MS_MAX;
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
  endMs = clock.monotonicMs() + PHASE_MS_MAX;
  // Tokens and policies have the last keys.
  for await (const [key, difference] of inTurns([...byKey].reverse())) {
    if (isLate()) break;
    const objects = await describer.describe(key, difference).catch((): readonly LostObject[] => {
      summary.addUnknown('some records could not be read');
      return [];
    });
    for (const object of objects)
      if (((await expiryOf(object, key, states.views('').current)) || Infinity) > fork.endMs)
        summary.add(object, await describer.locate(key));
  }
  if (isTruncated || isLate()) summary.addUnknown('the comparison reached its limit of time or memory');
}

/**
 * Compares a snapshot with the present state, logs what it undoes, and installs it. A failed comparison does not
 * prevent that: the present state may be damaged.
 *
 * @param keyring of the snapshot, serialized
 * @returns a warning, unless it undoes no revocation
 */
export async function reportingUndone(
  deps: ReplicationDeps,
  pages: Pages,
  keyring: Uint8Array,
  install: () => Promise<unknown>,
): Promise<string | undefined> {
  const { barrier, log } = deps;
  const summary = new UndoneSummary(log);
  const unsubscribe = barrier.subscribe((batch) => {
    if (!batch.everything && batch.keys.some((key) => canBeLost(key) && !key.startsWith('core/receipts/')))
      summary.addUnknown('writes during the restore were not compared');
  });
  try {
    await barrier
      .withOtherKeyring(keyring, (other) => compare(deps, pages, other, summary))
      .catch((error: unknown) => {
        if (error instanceof AssertionFailure) throw error;
        // Its message could quote plaintext.
        summary.addUnknown(`the comparison failed (${(error as Error).name})`);
      });
    await install();
    return summary.warning;
  } finally {
    unsubscribe();
  }
}
