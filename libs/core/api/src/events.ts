import type { MaybePromise } from '@coffer/kernel';
import type { MountEvent } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { MountEntry } from './mount-table.ts';

/** The mount that an event comes from. */
export type EventOrigin = Pick<
  MountEntry,
  'namespace' | 'table' | 'path' | 'type' | 'accessor' | 'pluginVersion' | 'options'
>;

/**
 * Stored flags that each change of a secret reads anyway. A part sets its own with its first record, so that its
 * `secretChanged` hook reads nothing until then.
 */
export type ChangeFlags = Readonly<Record<`has${string}`, true | undefined>>;

/** Has those who listen hear of what mounts do. */
export interface EventSender {
  /**
   * Writes an event into the transaction that does what it is about, if anybody listens. The transaction runs again
   * where somebody begins to listen meanwhile.
   */
  send(tx: Transaction, from: EventOrigin, event: MountEvent): MaybePromise<void>;
  /** Sets one of the `ChangeFlags`, for good. */
  setFlag(tx: Transaction, flag: keyof ChangeFlags): Promise<void>;
}
