/* Converts a flush for data format 8, in which the active node may be one of the previous release. */
import { loopShare } from '@coffer/kernel';
import { bucketKey } from './bucket.ts';
import type { BucketAddition } from './bucket.ts';
import type { Loss } from './losses.ts';
import type { Addition } from './pending-uses.ts';
import { RowExpander } from './row.ts';
import { rowsOfSegment } from './segment.ts';
import type { TallyRow } from './tally-row.ts';

const DELIVERY_CHARACTERS = 512 * 1024;
const DELIVERY_BUCKETS = 128;
const ROWS_IN_ADDITION = 32;

async function byBucket(additions: readonly Addition[]): Promise<Iterable<BucketAddition>> {
  const buckets = new Map<string, BucketAddition & { rows: TallyRow[]; dropped: Loss[] }>();
  for (const { namespaceId, tally, segments, dropped } of additions) {
    const bucketOf = (
      use: Pick<TallyRow, 'subject'> & Partial<TallyRow>,
    ): NonNullable<ReturnType<typeof buckets.get>> => {
      const key = bucketKey({ namespaceId, tally, ...use });
      return buckets.getOrInsert(key, { key, namespaceId, rows: [], dropped: [] });
    };
    const expander = new RowExpander(tally);
    for (const row of segments.values().flatMap(rowsOfSegment)) {
      const turn = loopShare();
      if (turn) await turn;
      const { firstMs, lastMs, runs } = row;
      const expanded = { subject: expander.subjectOf(row), facts: expander.factsOf(row), firstMs, lastMs, runs };
      bucketOf(expanded).rows.push(expanded);
    }
    for (const loss of dropped) bucketOf({ subject: loss[0] }).dropped.push(loss);
  }
  return buckets.values();
}

/** Splits additions into messages of bounded size. */
export async function inBucketDeliveries(additions: readonly Addition[]): Promise<(readonly BucketAddition[])[]> {
  const deliveries: BucketAddition[][] = [];
  let characters = Infinity;
  for (const addition of await byBucket(additions))
    for (let at = 0; at === 0 || at < addition.rows.length; at += ROWS_IN_ADDITION) {
      await loopShare();
      const rows = addition.rows.slice(at, at + ROWS_IN_ADDITION);
      const dropped = at === 0 ? addition.dropped : [];
      const size = JSON.stringify([rows, dropped]).length;
      let delivery = deliveries.at(-1) ?? [];
      if (characters + size > DELIVERY_CHARACTERS || delivery.length >= DELIVERY_BUCKETS) {
        [delivery, characters] = [[], 0];
        deliveries.push(delivery);
      }
      characters += size;
      const last = delivery.at(-1);
      // The parts of one bucket are written together.
      if (last?.key === addition.key) delivery.splice(-1, 1, { ...last, rows: [...last.rows, ...rows] });
      else delivery.push({ ...addition, rows, dropped });
    }
  return deliveries;
}
