import { encodeJson, keyPages } from '@coffer/core-records';
import { decodeUtf8, loopShare } from '@coffer/kernel';
import type { Reader } from '@coffer/storage';
import { EMPTY_BUCKET, mergeBuckets, tallyPrefix } from './bucket.ts';
import type { Bucket, BucketAddition } from './bucket.ts';
import type { UsageDeps } from './deps.ts';
import { diskHasRoom, firstDayOf, namespaceOf, writeIn } from './tally-records.ts';
import type { Tally } from './tally-row.ts';

const KEYS_AT_ONCE = 256;
/** The buckets that are written at once. The disk must have room for all of them. */
export const BUCKETS_AT_ONCE = 16;

async function readBucket(reader: Pick<Reader, 'get'>, key: string): Promise<Bucket> {
  const bytes = await reader.get(key);
  return bytes ? (JSON.parse(decodeUtf8(bytes)) as Bucket) : EMPTY_BUCKET;
}

export const bucketKeys = ({ barrier }: UsageDeps, prefix: string): AsyncIterable<readonly string[]> =>
  keyPages(barrier, prefix, KEYS_AT_ONCE);

/** @throws StorageError */
export async function* bucketsOf<T extends Tally>(
  deps: UsageDeps,
  namespaceId: string,
  tally: T,
): AsyncIterable<Bucket<T>> {
  for await (const keys of bucketKeys(deps, tallyPrefix(namespaceId, tally)))
    for (const key of keys) {
      await loopShare();
      yield (await readBucket(deps.barrier, key)) as Bucket<T>;
    }
}

/** It also deletes the bucket's expired days. @returns false if the disk has no room for it @throws StorageError */
export async function addToBucket(deps: UsageDeps, addition: BucketAddition): Promise<boolean> {
  const { key, namespaceId } = addition;
  await loopShare();
  const namespace = await namespaceOf(deps, namespaceId);
  if (!namespace) return true;
  let hasRoom = true;
  await writeIn(deps, namespace, async (tx) => {
    const stored = await readBucket(tx, key);
    const merged = mergeBuckets(stored, addition, firstDayOf(deps));
    const isSame = (member: keyof Bucket): boolean => JSON.stringify(merged[member]) === JSON.stringify(stored[member]);
    if (addition.rows.length === 0 && isSame('rows') && isSame('dropped')) return;
    if (merged.rows.length + merged.dropped.length === 0) return tx.delete(key);
    const value = encodeJson(merged);
    hasRoom = diskHasRoom(deps, value.length * BUCKETS_AT_ONCE);
    if (hasRoom) tx.put(key, value);
  });
  return hasRoom;
}
