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
    if (!key.isWellFormed()) return new StorageError('conflict', 'a key is not valid Unicode');
    if (key.length * 3 <= bytesMax || Buffer.byteLength(key) <= bytesMax) continue;
    return new StorageError('too-large', `a key is longer than the ${String(bytesMax)} bytes that keys may have`);
  }
  return undefined;
}
