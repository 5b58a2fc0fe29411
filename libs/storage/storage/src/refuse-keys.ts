import { KEY_BYTES_MAX, StorageError } from './backend.ts';
import type { WriteOp } from './backend.ts';

/**
 * Why a batch can never be written, if so; every store asks first.
 *
 * @param bytesMax of a key, where a store takes less than `KEY_BYTES_MAX`
 */
export function refuseKeys(ops: readonly WriteOp[], bytesMax = KEY_BYTES_MAX): StorageError | undefined {
  for (const { key } of ops) {
    // Half a surrogate pair has no bytes of its own: two keys would become one.
    if (!key.isWellFormed()) return new StorageError('conflict', 'a storage key is not valid Unicode');
    if (key.length * 3 <= bytesMax || Buffer.byteLength(key) <= bytesMax) continue;
    return new StorageError('too-large', `a storage key exceeds the limit of ${String(bytesMax)} bytes`);
  }
  return undefined;
}
