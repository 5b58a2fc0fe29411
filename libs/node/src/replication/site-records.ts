import {
  FOUNDING_KEY,
  KEYRING_KEY,
  KEY_USAGE_KEY,
  RECOVERY_KEY_KEY,
  RESTORED_KEY,
  ROOT_KEY_COPY_KEY,
  ROOT_KEY_KEY,
  SEAL_CONFIG_KEY,
  SHARE_CHECKS_KEY,
} from '@coffer/barrier';
import type { AesGcmBarrier } from '@coffer/barrier';
import type { StateRecord } from '@coffer/cluster';
import { wipe } from '@coffer/kernel';
import { LOCAL_KEYS, LOCAL_PREFIXES, POSITION_KEY } from '@coffer/replication';
import type { Reader } from '@coffer/storage';

/** Its ciphertext changes whenever the state is replaced, and only then. A restore stores the ancestry in it. */
export const REPLACED_KEY = 'core/raft/replaced';

/** The keyring does not encrypt these. */
const UNCHANGED = new Set([SEAL_CONFIG_KEY, ROOT_KEY_KEY, RECOVERY_KEY_KEY, SHARE_CHECKS_KEY, 'core/newest-program']);
/** These describe the state that is replaced. So do markers, which are empty. */
const OUTDATED = new Set([
  KEYRING_KEY,
  ROOT_KEY_COPY_KEY,
  KEY_USAGE_KEY,
  RESTORED_KEY,
  FOUNDING_KEY,
  POSITION_KEY,
  'core/migration',
]);

/**
 * This site's local records (`isSiteLocal`) for the state that a bootstrap or a restore installs. With them, the
 * site's own seal opens that state.
 *
 * @param storage below the barrier
 * @param keyring of that state, serialized
 * @param overrides plaintext that is encrypted with them, in place of what is stored; wiped afterwards
 * @throws BarrierError, StorageError
 */
export async function siteRecords(
  storage: Reader,
  barrier: AesGcmBarrier,
  keyring: Uint8Array,
  overrides: ReadonlyMap<string, Uint8Array>,
): Promise<StateRecord[]> {
  const records: StateRecord[] = [];
  const values = new Map([[REPLACED_KEY, Uint8Array.of(1)], ...overrides]);
  try {
    let keys = [...LOCAL_KEYS];
    for (const from of LOCAL_PREFIXES) keys = keys.concat(await storage.keys({ from, to: `${from}\u{10ffff}` }));
    for (const key of keys) {
      const stored = OUTDATED.has(key) || values.has(key) ? undefined : await storage.get(key);
      if (!stored?.length) continue;
      if (UNCHANGED.has(key)) records.push([key, stored]);
      else values.set(key, await barrier.openElsewhere(key, stored));
    }
    for (const op of barrier.opsUnderKeyring(keyring, values)) if (op.kind === 'put') records.push([op.key, op.value]);
    return records;
  } finally {
    for (const value of values.values()) wipe(value);
  }
}
