import type { AesGcmBarrier } from '@coffer/barrier';
import { parseFrozen } from '@coffer/core-records';
import { wipe } from '@coffer/kernel';
import { knownFormat } from '../snapshots/known-format.ts';
import type { ReceivedSnapshot } from '../snapshots/site-restore.ts';
import { COMPATIBILITY_RECORD } from './compatibility-guard.ts';
import type { CompatibilityRecord } from './compatibility-guard.ts';
import type { UpgradeWindow } from './upgrade-window.ts';

/** It stands for a record that only the snapshot's keys decrypt. The nodes check the real one when they unseal. */
const UNREADABLE: CompatibilityRecord = { previousRelease: 'unknown' };

const CHECKED_AT_UNSEAL = 'If the snapshot has the rules of Coffer 0.3, unsealing needs compatibility = "none".';

/**
 * Refuses a snapshot that the nodes would not open, before anything is replaced.
 *
 * @returns a warning if that is only known once the nodes have the snapshot's keys
 * @throws RequestError `bad-request`; BarrierError `corrupt`
 */
export async function checkRestorable(
  window: Pick<UpgradeWindow, 'requireRestorable'>,
  barrier: Pick<AesGcmBarrier, 'exportKeyringOf' | 'decryptFrom'>,
  { keys, meta, compatibilityRecord: envelope }: ReceivedSnapshot,
): Promise<string | undefined> {
  const format = knownFormat(meta.Format);
  if (!envelope) {
    await window.requireRestorable(format, undefined);
    return undefined;
  }
  const keyring = barrier.exportKeyringOf(keys);
  if (!keyring) {
    await window.requireRestorable(format, UNREADABLE);
    return CHECKED_AT_UNSEAL;
  }
  wipe(keyring);
  const record = parseFrozen(barrier.decryptFrom(keys, COMPATIBILITY_RECORD, envelope)) as CompatibilityRecord;
  await window.requireRestorable(format, record);
  return undefined;
}
