import type { AesGcmBarrier } from '@coffer/barrier';
import type { StateRecord } from '@coffer/cluster';
import { AssertionFailure } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';

/** Puts another state in the place of the present one, but for some records. */
export type Restore = (kept: readonly StateRecord[]) => Promise<unknown>;

/**
 * On a node that becomes active: adds a new encryption key if the state was restored. That may be long after the
 * restore, as a state of other keys has to be unsealed first. A failure keeps no node from leading.
 */
export async function rotateRestored(barrier: Pick<AesGcmBarrier, 'rotateRestored'>, log: Log): Promise<void> {
  try {
    if (await barrier.rotateRestored()) log.info('rotated the encryption key after the restore');
  } catch (error) {
    if (error instanceof AssertionFailure) throw error;
    log.warn('failed to rotate the encryption key after the restore: run "operator rotate"', { error });
  }
}
