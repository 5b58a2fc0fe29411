import { RESTORED_KEY } from '@coffer/barrier';
import type { AesGcmBarrier } from '@coffer/barrier';
import type { StateRecord } from '@coffer/cluster';
import { AssertionFailure } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import type { Reader } from '@coffer/storage';

/** Marks a restored state. Its second byte tells it from the mark of a promotion. */
export const RESTORE_MARK: StateRecord = [RESTORED_KEY, Uint8Array.of(1, 0)];

const LOSSLESS = 2;

/** A promotion asks for a key rotation under the same storage key, with one byte. */
export const promotionMark = (isLossless: boolean): Uint8Array => Uint8Array.of(isLossless ? LOSSLESS : 1);

export const isRestoreMark = (mark: Uint8Array | undefined): boolean => mark?.[1] !== undefined;

/** Whether the state may lack writes that were acknowledged: after a restore, or a promotion without a handover. */
export const mayLackWrites = (mark: Uint8Array | undefined): boolean => mark !== undefined && mark[0] !== LOSSLESS;

/** On a node that becomes active, before `rotateRestored`. A failure keeps no node from leading. */
export async function notifyRestored(
  storage: Reader,
  events: { invalidateWebhooks(): Promise<void> },
  log: Log,
): Promise<void> {
  try {
    if (isRestoreMark(await storage.get(RESTORED_KEY))) await events.invalidateWebhooks();
  } catch (error) {
    if (error instanceof AssertionFailure) throw error;
    log.warn('failed to notify webhooks of a restore', { error });
  }
}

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
