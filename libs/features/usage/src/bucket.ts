/*
 * In data format 8, a tally is a fixed number of records of bounded size. A hash assigns each row to one of them.
 * Later formats only read these buckets, until they expire.
 */
import { crc32 } from 'node:zlib';
import { TALLY_BUCKETS, placeOf } from '@coffer/core-records';
import { OTHER_ADDRESSES } from './usage-reports.ts';
import { latestLosses } from './losses.ts';
import type { Loss } from './losses.ts';
import { ADDRESSES_MAX, sumCounts } from './tally-row.ts';
import type { Facts, Tally, TallyRow, Use } from './tally-row.ts';

const BUCKETS = 256;
const ROWS_BYTES_MAX = 224 * 1024;

export interface Bucket<T extends Tally = Tally> {
  readonly rows: readonly TallyRow<T>[];
  readonly dropped: readonly Loss[];
}

/** What a node adds to one bucket. */
export interface BucketAddition extends Bucket {
  readonly key: string;
  readonly namespaceId: string;
}

export const EMPTY_BUCKET: Bucket<never> = { rows: [], dropped: [] };

/** The tallies of a namespace lie in its place, so they are deleted with it. */
export const talliesPrefix = (namespaceId: string): string => placeOf(namespaceId) + TALLY_BUCKETS;

export const tallyPrefix = (namespaceId: string, tally: Tally): string => `${talliesPrefix(namespaceId)}${tally}/`;

const bytesOf = (value: unknown): number => Buffer.byteLength(JSON.stringify(value)) + 1;
const textOf = ({ subject, facts }: Pick<Use, 'subject' | 'facts'>): string => JSON.stringify([subject, facts]);
const isGrant = (facts: Facts[Tally]): facts is Facts['grants'] => 'granting' in facts;

/** Readers keep every address, because each of them may hold a stale value. */
function withoutAddress<Row extends Pick<Use, 'facts'>>(row: Row): Row {
  const { facts } = row;
  if (!isGrant(facts) || !facts.client) return row;
  return { ...row, facts: { ...facts, client: { ...facts.client, address: OTHER_ADDRESSES } } };
}

/** The storage key of the bucket for a use. Without `facts`, it is the one that notes what the subject has lost. */
export function bucketKey({ tally, namespaceId, subject, facts }: Omit<Use, 'facts'> & Partial<Use>): string {
  const text = facts ? textOf(withoutAddress({ subject, facts })) : subject;
  return tallyPrefix(namespaceId, tally) + String(crc32(text) % BUCKETS);
}

/** Groups equal rows. A client's further addresses share one group. */
function groupRows(rows: readonly TallyRow[]): Iterable<readonly TallyRow[]> {
  const groups = new Map<string, TallyRow[]>();
  const addressCounts = new Map<string, number>();
  for (const row of rows) {
    let [member, key] = [row, textOf(row)];
    const anywhere = withoutAddress(row);
    if (anywhere !== row && !groups.has(key)) {
      const sharedKey = textOf(anywhere);
      const count = (addressCounts.get(sharedKey) ?? 0) + 1;
      addressCounts.set(sharedKey, count);
      if (count > ADDRESSES_MAX) [member, key] = [anywhere, sharedKey];
    }
    const group = groups.get(key) ?? [];
    group.push(member);
    groups.set(key, group);
  }
  return groups.values();
}

/** Drops the least recently used rows of the largest subjects, so that a noisy client costs others no coverage. */
function withinBound(rows: readonly TallyRow[]): Bucket {
  let excess = bytesOf(rows) - ROWS_BYTES_MAX;
  if (excess <= 0) return { rows, dropped: [] };
  const subjects = [...Map.groupBy(rows, ({ subject }) => subject).values()].map((own) => ({
    newestFirst: own.sort((one, other) => other.lastMs - one.lastMs),
  }));
  const oldestMsOf = ({ newestFirst }: (typeof subjects)[number]): number => newestFirst.at(-1)?.lastMs ?? Infinity;
  const dropped: [string, number][] = [];
  while (excess > 0) {
    const largest = subjects.reduce((most, each) => {
      const more = each.newestFirst.length - most.newestFirst.length;
      return more > 0 || (more === 0 && oldestMsOf(each) < oldestMsOf(most)) ? each : most;
    });
    const row = largest.newestFirst.pop();
    if (!row) break;
    dropped.push([row.subject, row.lastMs]);
    excess -= bytesOf(row);
  }
  return { rows: subjects.flatMap(({ newestFirst }) => newestFirst), dropped };
}

function mergeRows(rows: readonly TallyRow[], firstDay: number): TallyRow | undefined {
  const [first] = rows;
  const counts = sumCounts(rows, firstDay);
  return first && counts && { ...first, ...counts };
}

/** The sum of two buckets, without the days before `firstDay`, and within the bound. */
export function mergeBuckets(stored: Bucket, added: Bucket, firstDay: number): Bucket {
  const merged = [...groupRows([...stored.rows, ...added.rows])].flatMap((rows) => mergeRows(rows, firstDay) ?? []);
  const { rows, dropped } = withinBound(merged);
  return { rows, dropped: latestLosses([...stored.dropped, ...added.dropped, ...dropped], firstDay) };
}
