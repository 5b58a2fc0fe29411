import { schema } from '@coffer/sdk';
import type { Infer, MountEvent, NamespaceRef } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { CoreRequestContext } from './core-context.ts';
import type { EventOrigin } from './events.ts';
import type { LiveMount, MountEntry } from './mount-table.ts';

/** A mount without an accessor was already gone when it was asked for, as when a request is repeated. */
export type DisabledMount = Pick<MountEntry, 'namespace' | 'path'> & Partial<Pick<MountEntry, 'accessor'>>;

/** Vault's statuses of an association. */
export const SYNC_STATUS = schema.enum('Outcome of the last sync.', [
  'PENDING',
  'SYNCED',
  'UNSYNCED',
  'UNKNOWN',
  'CLIENT_SIDE_ERROR',
  'EXTERNAL_SERVICE_ERROR',
  'INTERNAL_VAULT_ERROR',
]);

/** The copies of a secret at one sync destination, as reports show them. */
export const SYNCED_COPY = {
  destination: schema.string('Type and name of the destination, such as aws-sm/prod.'),
  external_names: schema.strings('Names of the copies there.'),
  sync_status: SYNC_STATUS,
};

export type SyncedCopy = Infer<typeof SYNCED_COPY>;

/** A move of secrets within a namespace. */
export interface SecretsMove {
  readonly from: LiveMount;
  readonly to: LiveMount;
  readonly names: readonly (readonly [from: string, to: string])[];
  /** Its writes are discarded. */
  readonly isPreview: boolean;
}

/** Copies secrets to external stores. */
export interface SecretsSync {
  /** Makes the associations of the event's secret due, in the transaction that changes it. */
  markChanged(tx: Transaction, from: EventOrigin, event: MountEvent): Promise<void>;
  /** @param name the `secret_name` of its associations. The caller decides who may know of that secret */
  copiesOf(mount: LiveMount, name: string): Promise<readonly SyncedCopy[]>;
  /**
   * Takes the associations of secrets to their new paths, in the transaction that moves them, before it does.
   *
   * @throws RequestError `bad-request` or `permission-denied` if one cannot follow; MustWait
   */
  followMove(context: CoreRequestContext, move: SecretsMove): Promise<void>;
  /** Has the copies of a disabled mount's secrets deleted in the background. It may be repeated. */
  removeAssociations(entry: MountEntry): Promise<void>;
  /** Waits a moment for those deletions. @throws RequestError `bad-request` if a copy remains */
  confirmRemoval(mount: DisabledMount): Promise<void>;
  /** @throws RequestError `bad-request` if the mount would leave associations behind in its namespace */
  checkMove(entry: MountEntry, to: NamespaceRef): Promise<void>;
  /** @throws RequestError `bad-request` while it has copies, of which no record would be left */
  checkNamespaceDeletion(namespace: NamespaceRef): Promise<void>;
}
