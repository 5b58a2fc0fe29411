import type { MaybePromise } from '@coffer/kernel';
import type { MountEvent } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { MountEntry } from './mount-table.ts';

/** The mount that an event comes from. */
export type EventOrigin = Pick<
  MountEntry,
  'namespace' | 'table' | 'path' | 'type' | 'accessor' | 'pluginVersion' | 'options'
>;

/** Has those who listen hear of what mounts do. */
export interface EventSender {
  /**
   * Writes an event into the transaction that does what it is about, if anybody listens. The transaction runs again
   * where somebody begins to listen meanwhile.
   */
  send(tx: Transaction, from: EventOrigin, event: MountEvent): MaybePromise<void>;
  /** From this transaction on, secrets sync gets the events too. */
  enableSync(tx: Transaction): Promise<void>;
  /** The same for secret rotations. */
  enableRotations(tx: Transaction): Promise<void>;
  /** Removes the webhooks of a namespace that is gone. */
  forgetNamespace(tx: Transaction, path: string): MaybePromise<void>;
}
