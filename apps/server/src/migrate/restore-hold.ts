import type { StorageConfig } from '@coffer/config';
import { RESTORE_HOLD_KEY, TAKEOVER_PENDING_KEY } from '@coffer/node';
import { StorageError } from '@coffer/storage';
import { storageSettings } from '../settings/load-settings.ts';
import type { MigrationEnd } from './open-end.ts';

/** Only Raft storage observes the hold of a restore. @throws StorageError if the migration would end one */
export async function refuseEndingHold(source: MigrationEnd, destination: StorageConfig): Promise<void> {
  if (storageSettings({ storage: destination }, {}).kind === 'raft') return;
  const isHeld = (await source.backend.get(RESTORE_HOLD_KEY)) !== undefined;
  if (!isHeld && (await source.backend.get(TAKEOVER_PENDING_KEY)) === undefined) return;
  const state = isHeld ? 'is in quarantine' : 'waits for a takeover';
  throw new StorageError(
    'conflict',
    `storage_source ${state}, which storage_destination does not support: it would revoke leases and ` +
      'rotate credentials. If that is intended, start the source and run "operator raft snapshot release-hold" first',
  );
}
