import { RESTORE_HOLD_KEY } from './records.ts';
import type { Records } from './records.ts';
import { rejected } from './replication-error.ts';
import type { SiteContext } from './site-context.ts';

/** The hold is not copied, so a held state must reach no other site. @throws ReplicationError */
export function requireNoHold({ isHeld }: Records): void {
  if (isHeld)
    throw rejected(
      'a cluster in quarantine is not replicated until "operator raft snapshot release-hold" ' +
        '(condition: restore-hold)',
    );
}

/** Ends the hold of a restore, if there is one. */
export async function releaseHold({ store, update, log }: SiteContext): Promise<void> {
  if (!store.records().isHeld) return;
  await update(() => ({ ops: [{ kind: 'delete', key: RESTORE_HOLD_KEY }] }));
  log.warn('ended the quarantine of a restore: revocations and rotations resume');
}
