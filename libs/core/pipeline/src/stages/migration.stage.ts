import { RequestError } from '@coffer/sdk';
import type { UnsealedRun } from '../run.ts';
import type { StageContext } from '../stage.ts';
import { isAboutSite } from './replication.stage.ts';

/** A standby learns of a completed migration a moment after the active node's clients do. */
const WAIT_MS_MAX = 1000;

/**
 * Rejects a request for data that awaits its migration. It is not forwarded, since the leader may run a release that
 * would drop its fields.
 *
 * @throws RequestError `unavailable`
 */
export async function requireMigrated(run: UnsealedRun, { node }: StageContext): Promise<void> {
  if (isAboutSite(run)) return;
  await node.haChange(WAIT_MS_MAX);
  const reason = node.unservedReason?.();
  if (reason !== undefined) throw new RequestError('unavailable', reason, { retryAfterSeconds: 2 });
}
