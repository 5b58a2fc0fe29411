import type { LiveMount } from '@coffer/core-api';
import { schema } from '@coffer/sdk';
import type { Infer } from '@coffer/sdk';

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

/** Copies secrets to external stores. */
export interface SecretsSync {
  /** @param name the `secret_name` of its associations. The caller decides who may know of that secret */
  copiesOf(mount: LiveMount, name: string): Promise<readonly SyncedCopy[]>;
}

declare module '@coffer/core-api' {
  interface KnownParts {
    readonly sync: SecretsSync;
  }
}
