import { StorageError, refuseKeys } from '@coffer/storage';
import type { WriteOp } from '@coffer/storage';
import type { GroupLimits } from '../remote-store.ts';
import { encodeKeys } from './feed.codec.ts';

/** What a batch takes of its group. */
export interface BatchSize {
  readonly keys: number;
  readonly bytes: number;
  /** Of its keys in the feed's entry: JSON may take six bytes for one. */
  readonly fedBytes: number;
}

export function sizeOf(ops: readonly WriteOp[]): BatchSize {
  let bytes = 0;
  // The key stands in the feed, too.
  for (const op of ops) bytes += 2 * Buffer.byteLength(op.key) + (op.kind === 'put' ? op.value.length : 0);
  return { keys: ops.length, bytes, fedBytes: encodeKeys([ops.map(({ key }) => key)]).length };
}

/**
 * Why a storage can never take a batch, if so. Asked before the batch joins a group: a storage refuses a group as a
 * whole, with the batches of other clients.
 */
export function refuseBatch(
  ops: readonly WriteOp[],
  { keys, bytes, fedBytes }: BatchSize,
  limits: GroupLimits,
): StorageError | undefined {
  const { keysMax, keyBytesMax, bytesMax, valueBytesMax, fedBytesMax, advice } = limits;
  const refusal = refuseKeys(ops, keyBytesMax);
  if (refusal) return refusal;
  if (keys > keysMax)
    return tooLarge(
      `the transaction changes ${String(keys)} keys, but the storage limit is ${String(keysMax)}: ${advice}`,
    );
  if (bytes > bytesMax)
    return tooLarge(`the transaction exceeds the storage limit of ${String(bytesMax)} bytes: ${advice}`);
  if (fedBytes > fedBytesMax)
    return tooLarge(`the keys of the transaction exceed the storage limit of ${String(fedBytesMax)} bytes: ${advice}`);
  if (ops.some((op) => op.kind === 'put' && op.value.length > valueBytesMax))
    return tooLarge(`a value exceeds the storage limit of ${String(valueBytesMax)} bytes`);
  return undefined;
}

/** How many of the batches that wait form the next group: the first one always does. */
export function countTogether(sizes: Iterable<BatchSize>, limits: GroupLimits): number {
  const { keysAtOnce, bytesAtOnce, fedBytesMax } = limits;
  const sum = { keys: 0, bytes: 0, fedBytes: 0 };
  let count = 0;
  for (const { keys, bytes, fedBytes } of sizes) {
    sum.keys += keys;
    sum.bytes += bytes;
    sum.fedBytes += fedBytes;
    if (count > 0 && (sum.keys > keysAtOnce || sum.bytes > bytesAtOnce || sum.fedBytes > fedBytesMax)) break;
    count++;
  }
  return count;
}

const tooLarge = (message: string): StorageError => new StorageError('too-large', message);
