import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef, Operation, PathTraits, Request, WriteEffect } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { LiveMount, MountEntry, TokenEntry } from '@coffer/core-api';

/** The request that a transaction writes for, by which a `CommitGuard` distinguishes growth from cleanup. */
export interface Writer {
  readonly operation: Operation;
  readonly effect: WriteEffect | undefined;
  readonly path: PathTraits;
  readonly namespace: NamespaceRef;
  readonly token: TokenEntry | undefined;
  readonly request: Request;
  readonly mount: LiveMount;
  /** Of the token that a login issues, or else of the caller, after merges. */
  readonly entityId: string | undefined;
  /** The request has committed another transaction before this one. */
  readonly isFollowUp: boolean;
}

/** A property, since a WeakMap entry for each write would burden the garbage collector. */
type Attributed = Transaction & { writer?: Writer | undefined };

/** Attributes one attempt of a transaction to a request. */
export function setWriter(tx: Attributed, writer: Writer | undefined): void {
  tx.writer = writer;
}

/** Undefined for background work, and for the storage calls of external plugins. */
export const writerOf = (tx: Attributed): Writer | undefined => tx.writer;

const pluginMounts = new WeakMap<Transaction, MountEntry>();

/** Attributes a transaction to a storage call of an external plugin. */
export function setPluginMount(tx: Transaction, mount: MountEntry): void {
  pluginMounts.set(tx, mount);
}

export const pluginMountOf = (tx: Transaction): MountEntry | undefined => pluginMounts.get(tx);

const rationed = new WeakSet<Transaction>();

/**
 * Marks a revocation of something that is not stored, such as a batch token. A client can make up any number of those,
 * so unlike other revocations they are limited to the reserve of a quota or disk.
 */
export function rationRevocation(tx: Transaction): void {
  rationed.add(tx);
}

export const isRationedRevocation = (tx: Transaction): boolean => rationed.has(tx) && !isByOperator(writerOf(tx));

/** Operators are exempt, so that a leaked token cannot block its own revocation by using up a reserve. */
function isByOperator(writer: Writer | undefined): boolean {
  if (writer?.token?.namespace.id !== ROOT_NAMESPACE.id) return false;
  return writer.path.sudo === true || writer.token.policies.includes('root');
}
