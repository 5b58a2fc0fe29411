import { termOf } from '@coffer/barrier';
import type { StateRecord } from '@coffer/cluster';
import { loopShare } from '@coffer/kernel';
import { canBeLost } from '@coffer/replication';
import type { Fork } from '@coffer/replication';
import { compareKeys } from '@coffer/storage';

const BYTES_MAX = 128 << 20;
const BULK_BYTES_MAX = 64 << 20;
/** What an entry takes in memory beside its key and value. */
const ENTRY_BYTES = 200;

/** A record that differs between the two sites, and that this site may have written after the fork. */
export interface Difference {
  readonly isInReplaced: boolean;
  /** The ciphertext in the surviving state. */
  readonly surviving: Uint8Array | undefined;
  /** The new primary's version is proven to be from before the fork. */
  readonly isFromBeforeFork: boolean;
}

export interface Differences {
  readonly byKey: ReadonlyMap<string, Difference>;
  readonly isTruncated: boolean;
  /** Not all differences of bulk records are in `byKey`. */
  readonly isBulkTruncated: boolean;
}

/** Bulk records have a budget of their own, so that no amount of them displaces the others. */
export type Priority = 'essential' | 'bulk' | 'ignored';

type Pages = AsyncIterable<readonly StateRecord[]>;
type Pair = readonly [key: string, replaced: Uint8Array | undefined, surviving: Uint8Array | undefined];

interface States {
  readonly replaced: Pages;
  readonly surviving: Pages;
  /** See `movedRecordCheck`. */
  readonly isMoved?: (key: string) => boolean;
  /** Without it, all records are essential. */
  readonly priorityOf?: (key: string) => Priority;
  /** Once true, the comparison ends as truncated. */
  readonly isLate?: () => boolean;
}

async function* recordsOf(pages: Pages): AsyncGenerator<StateRecord, undefined> {
  for await (const page of pages) {
    yield* page.filter(([key]) => canBeLost(key));
    await loopShare();
  }
  return undefined;
}

/** Both states come in the order of their keys. */
async function* unequalRecords({ replaced, surviving, isLate }: States): AsyncGenerator<Pair> {
  const own = recordsOf(replaced);
  try {
    let next = (await own.next()).value;
    for await (const [key, value] of recordsOf(surviving)) {
      if (isLate?.()) return;
      for (; next && compareKeys(next[0], key) < 0; next = (await own.next()).value)
        yield [next[0], next[1], undefined];
      if (next?.[0] === key) {
        if (Buffer.compare(next[1], value) !== 0) yield [key, next[1], value];
        next = (await own.next()).value;
      } else yield [key, undefined, value];
    }
    for (; next; next = (await own.next()).value) yield [next[0], next[1], undefined];
  } finally {
    await own.return(undefined);
  }
}

/**
 * Compares the ciphertext of two states, and leaves out what only the new primary wrote. A promotion rotates the
 * encryption key, so the term of a record tells whether the new primary wrote it, also without a log.
 *
 * @param sharedTerm of the newest encryption key that both sites have
 */
export async function findDifferences(
  states: States,
  fork: Fork,
  sharedTerm: number,
  bytesMax = BYTES_MAX,
): Promise<Differences> {
  const byKey = new Map<string, Difference>();
  const bytes = { essential: 0, bulk: 0 };
  const result = (isTruncated: boolean): Differences => ({
    byKey,
    isTruncated,
    isBulkTruncated: bytes.bulk > BULK_BYTES_MAX,
  });
  for await (const [key, replaced, surviving] of unequalRecords(states)) {
    if (states.isLate?.()) break;
    const priority = states.priorityOf?.(key) ?? 'essential';
    if (priority === 'ignored') continue;
    const isUnderSharedKey = surviving !== undefined && termOf(surviving) <= sharedTerm;
    const isFromBeforeFork = fork.isPromotion && isUnderSharedKey;
    const isPossible = !fork.isLogComplete && (replaced !== undefined || isUnderSharedKey);
    if (!fork.written.has(key) && !isFromBeforeFork && !isPossible && !states.isMoved?.(key)) continue;
    bytes[priority] += ENTRY_BYTES + key.length + (surviving?.length ?? 0);
    if (bytes.essential > bytesMax) return result(true);
    if (priority === 'bulk' && bytes.bulk > BULK_BYTES_MAX) continue;
    // The copy lets go of the record's page.
    byKey.set(key, {
      isInReplaced: replaced !== undefined,
      surviving: surviving && new Uint8Array(surviving),
      isFromBeforeFork,
    });
  }
  return result(states.isLate?.() === true);
}
