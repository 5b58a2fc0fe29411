import { termOf } from '@coffer/barrier';
import type { RollbackDeps } from '../rollback-deps.ts';

/** The term of the encryption key that a record was written with. Undefined if there is no record. */
export async function storedTerm(raft: RollbackDeps['raft'], key: string): Promise<number | undefined> {
  const ciphertext = await raft.get(key);
  return ciphertext && termOf(ciphertext);
}
