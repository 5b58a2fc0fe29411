import { equalInConstantTime } from '@coffer/kernel';
import type { Epoch } from '@coffer/storage';
import type { LockRecord } from '../remote-store.ts';

/** What a node knows besides the record. */
export interface LockJudge {
  /** Of this process, as it names itself as a holder. */
  readonly session: string;
  /** The epoch that this node took the lock with last. */
  readonly taken: Epoch | undefined;
  /** The epoch under which the store was claimed last; 0 for never. */
  readonly storeEpoch: () => Promise<Epoch>;
  /** See `ElectionParts.releaseOf`. */
  readonly releaseOf: (epoch: Epoch) => string | undefined;
}

/**
 * Whether the lock can be taken at once. A holder reads without asking until its lease has ended: who removes it from
 * the record, or writes that it gave the lock back, must not make two nodes active. So the record alone proves nothing.
 */
export async function isLockFree(record: LockRecord | undefined, judge: LockJudge): Promise<boolean> {
  const isOurs = record?.holder !== undefined && record.holder.session === judge.session;
  if (record?.holder !== undefined && !isOurs) return false;
  const storeEpoch = await judge.storeEpoch();
  if (record === undefined) return storeEpoch === 0;
  // An older one says nothing of who has claimed the store since.
  if (record.epoch < storeEpoch) return false;
  // What is ours was not given back, or not taken over, for want of an answer.
  if (isOurs) return record.epoch === judge.taken;
  const release = judge.releaseOf(record.epoch);
  return release !== undefined && record.release !== undefined && equalInConstantTime(release, record.release);
}
