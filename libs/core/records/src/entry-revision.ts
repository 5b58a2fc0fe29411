import { hash } from 'node:crypto';
import { assert } from '@coffer/kernel';
import { RunningTransaction } from '@coffer/storage';
import type { Transaction } from '@coffer/storage';

/** Changes with each write of an entry, also of the same value: otherwise a writer could test a guess of that value. */
export async function entryRevision(tx: Transaction, key: string): Promise<string> {
  assert(tx instanceof RunningTransaction, 'a transaction reads stored bytes');
  return hash('sha256', (await tx.storedBytes(key)) ?? '', 'base64url');
}
