import { parseFrozen } from '@coffer/core-records';
import type { MountEntry } from '@coffer/core-api';
import type { Transaction } from '@coffer/storage';
import { mountRecordKey } from './mount-record.ts';

/**
 * Whether a mount is where a request found it, and serves. What the transaction writes stays true: a mount that is
 * moved or removed meanwhile makes it run again.
 */
export async function stillServes(transaction: Transaction, known: MountEntry): Promise<boolean> {
  const found = await transaction.getParsed(mountRecordKey(known), parseFrozen);
  const entry = found as MountEntry | undefined;
  return entry !== undefined && !entry.tainted && entry.path === known.path;
}
