import type { MaybePromise } from '@coffer/kernel';
import type { WriteOp } from './backend.ts';
import type { Transaction } from './transaction.ts';

/** A transaction whose body has returned. What a guard reads from it is validated like the reads of the body. */
export interface PendingCommit extends Transaction {
  ops(): readonly WriteOp[];
  /** Bytes of the value that the key has without this transaction; undefined if it has none. */
  storedSize(key: string): MaybePromise<number | undefined>;
}

/** Both steps run in the turn that hands the batch to the store, so concurrent commits cannot pass on the same room. */
export interface CommitCheck {
  /** After validation. Throws to reject the commit. */
  check(): void;
  /** After all checks have passed. Must not throw. @param written settles as `Backend.write` */
  committing(written: Promise<unknown>): void;
}

/** Inspects each attempt of a transaction that writes, on the active node. Throws to reject it. */
export type CommitGuard = (tx: PendingCommit) => MaybePromise<CommitCheck | undefined>;

/** Notifies the checks before `write`, since a store may apply the batch within that call. @throws as a check */
export function checkedWrite(checks: readonly CommitCheck[], write: () => Promise<unknown>): Promise<unknown> {
  for (const each of checks) each.check();
  const { promise: written, resolve, reject } = Promise.withResolvers<unknown>();
  for (const each of checks) each.committing(written);
  try {
    resolve(write());
  } catch (error) {
    reject(error);
  }
  return written;
}
