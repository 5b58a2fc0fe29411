import { RESTORE_HOLD_KEY, TAKEOVER_PENDING_KEY } from './records.ts';
import type { Records } from './records.ts';
import { rejected } from './replication-error.ts';
import type { SiteContext } from './site-context.ts';

/** Neither the quarantine nor the wait for a takeover is copied, so such data must reach no other site. */
export function requireNoHold({ isHeld, awaitsTakeover }: Records): void {
  if (isHeld)
    throw rejected(
      'a cluster in quarantine is not replicated until "operator raft snapshot release-hold" ' +
        '(condition: restore-hold)',
    );
  if (awaitsTakeover)
    throw rejected(
      'a copy of another cluster is not replicated until it takes over, with "operator raft snapshot release-hold" ' +
        '(condition: takeover-pending)',
    );
}

/** Ends the quarantine of a restore and its wait for a takeover, if there are any. */
export async function releaseHold({ store, update, log }: SiteContext): Promise<void> {
  const { isHeld, awaitsTakeover } = store.records();
  if (!isHeld && !awaitsTakeover) return;
  await update(() => ({ ops: [RESTORE_HOLD_KEY, TAKEOVER_PENDING_KEY].map((key) => ({ kind: 'delete', key })) }));
  log.warn('released the hold of a restore: revocations and rotations resume');
}
