import { ROOT_NAMESPACE } from '@coffer/sdk';
import { OTHER_ADDRESSES } from './usage-reports.ts';
import { EMPTY_BUCKET, bucketKey, mergeBuckets } from './bucket.ts';
import { ANY_SUBJECT } from './losses.ts';
import { DAY_MS, countWithin, dayOf } from './tally-row.ts';
import type { TallyRow, Use } from './tally-row.ts';

function grant(subject: string, path: string, address = '10.0.0.1'): Use<'grants'> {
  const client = { displayName: 'app', entityId: '', address };
  const facts = { namespace: ROOT_NAMESPACE, path, operation: 'read', client, granting: [] } as const;
  return { tally: 'grants', namespaceId: 'root', subject, facts };
}

const rowAt = (timeMs: number, { subject, facts }: Use): TallyRow => ({
  subject,
  facts,
  firstMs: timeMs,
  lastMs: timeMs,
  runs: [[dayOf(timeMs), 1]],
});
const merged = (rows: readonly TallyRow[], firstDay = 0) => mergeBuckets(EMPTY_BUCKET, { rows, dropped: [] }, firstDay);
const range = (length: number) => Array.from({ length }, (_, index) => index);

it('adds up days, and forgets the expired ones', () => {
  const { rows } = merged(
    [1, 2, 3, 3, 7].map((day) => rowAt(day * DAY_MS, grant('p', 'a'))),
    2,
  );
  expect(rows.map(({ runs }) => runs)).toEqual([
    [
      [2, 1, 2],
      [7, 1],
    ],
  ]);
  expect(rows.map((row) => countWithin(row, 3 * DAY_MS, 5 * DAY_MS))).toEqual([{ count: 2, lastMs: 4 * DAY_MS - 1 }]);
  expect(rows.map((row) => countWithin(row, 4 * DAY_MS, 6 * DAY_MS))).toEqual([undefined]);
});

it('drops the oldest rows of the largest subject, and notes until when', () => {
  const flood = range(5000).map((index) => rowAt(10 + index, grant('noisy', `path/${String(index)}`)));
  const bucket = merged([rowAt(1, grant('rare', 'a')), ...flood]);
  const keptMs = bucket.rows.filter(({ subject }) => subject === 'noisy').map(({ lastMs }) => lastMs);
  expect(JSON.stringify(bucket).length).toBeLessThan(256 * 1024);
  expect(bucket.rows.some(({ subject }) => subject === 'rare')).toBe(true);
  expect(bucket.dropped).toEqual([['noisy', Math.min(...keptMs) - 1]]);
});

it('stays bounded, and misses no loss, if the subjects are too many to name', () => {
  const rows = range(3000).map((index) => rowAt(index, grant(`${'s'.repeat(100)}${String(index)}`, 'a')));
  const bucket = merged(rows);
  const dropped = new Map(bucket.dropped);
  const kept = new Set(bucket.rows.map(({ subject }) => subject));
  const isKnown = ({ subject, lastMs }: TallyRow) =>
    kept.has(subject) || (dropped.get(subject) ?? dropped.get(ANY_SUBJECT) ?? -1) >= lastMs;
  expect(JSON.stringify(bucket).length).toBeLessThan(257 * 1024);
  expect(rows.every(isKnown)).toBe(true);
});

it('keeps one row for the further addresses of a client', () => {
  const uses = range(100).map((index) => grant('p', 'a', `10.0.0.${String(index)}`));
  const { rows } = merged(uses.map((use) => rowAt(1, use)));
  expect(new Set(uses.map(bucketKey)).size).toBe(1);
  expect(rows).toHaveLength(17);
  expect(rows.at(-1)).toMatchObject({ facts: { client: { address: OTHER_ADDRESSES } }, runs: [[0, 84]] });
});
