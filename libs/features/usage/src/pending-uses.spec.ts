import { ROOT_NAMESPACE } from '@coffer/sdk';
import { OTHER_ADDRESSES } from './usage-reports.ts';
import { inBucketDeliveries } from './bucket-deliveries.ts';
import { bucketKey } from './bucket.ts';
import { inDeliveries } from './delivery.ts';
import { mergeRuns } from './merge-runs.ts';
import { PendingUses } from './pending-uses.ts';
import { RowExpander, compareRows } from './row.ts';
import type { Row } from './row.ts';
import { rowsOfSegment } from './segment.ts';
import { DAY_MS } from './tally-row.ts';
import type { Use } from './tally-row.ts';

const range = (length: number) => Array.from({ length }, (_, index) => index);

function grant(subject: string, path: string, address: string): Use<'grants'> {
  const client = { displayName: 'app', entityId: '', address, policies: [subject] };
  const facts = { namespace: ROOT_NAMESPACE, path, operation: 'read', client, granting: [] } as const;
  return { tally: 'grants', namespaceId: 'root', subject, facts };
}

function count(pending: PendingUses, subject: string, path: string, nowMs: number, address = '10.0.0.1'): void {
  pending.count([subject], { path, address, version: '' }, nowMs, () => [grant(subject, path, address)]);
}

async function merged(flushes: readonly PendingUses[], firstDay = 0): Promise<Row[]> {
  const additions = (await Promise.all(flushes.map((pending) => pending.additions()))).flat();
  const runs = additions.map(({ segments }) => segments);
  return (await Array.fromAsync(mergeRuns('grants', runs, firstDay))).flat();
}

it('counts each pair once over many segments and flushes, and restores every path', async () => {
  const paths = ['', '\u{1f600}', '\u{1f601}', '\ufeffa', ...range(300).map((index) => `path/${String(index * 7919)}`)];
  const flushes = [1, 2].map((step) => {
    const pending = new PendingUses();
    for (const path of [...paths, ...paths])
      for (let client = 0; client < 30; client += step) count(pending, `app-${String(client)}`, path, DAY_MS + step);
    return pending;
  });
  expect((await flushes[0]?.additions())?.[0]?.segments.length).toBeGreaterThan(1);
  const rows = await merged(flushes);
  const expander = new RowExpander('grants');
  const counts = rows.map((row) => `${expander.subjectOf(row)} ${row.path} ${row.runs.join()}`);
  const expected = range(30).flatMap((client) =>
    paths.map((path) => `app-${String(client)} ${path} 1,${client % 2 === 0 ? '4' : '2'}`),
  );
  expect(counts.sort().join('\n')).toBe(expected.sort().join('\n'));
  expect(rows.every((row, index) => index === 0 || compareRows(rows[index - 1] ?? row, row) < 0)).toBe(true);
});

it('adds up days, and forgets the expired ones', async () => {
  const pending = new PendingUses();
  for (const day of [1, 2, 3, 3, 7]) count(pending, 'p', 'a', day * DAY_MS);
  count(pending, 'p', 'expired', DAY_MS);
  expect((await merged([pending], 2)).map(({ runs }) => runs.join(' '))).toEqual(['2,1,2 7,1']);
});

it('keeps one row for the further addresses of a client', async () => {
  const pending = new PendingUses();
  for (const index of range(100)) count(pending, 'p', 'a', 1, `10.0.0.${String(index)}`);
  count(pending, 'p', 'b', 1);
  const rows = await merged([pending]);
  expect(rows).toHaveLength(18);
  expect(rows.slice(-2)).toMatchObject([{ address: OTHER_ADDRESSES, runs: [[0, 84]] }, { address: '10.0.0.1' }]);
});

it('bounds the memory of a node, and leaves room for other subjects', async () => {
  const pending = new PendingUses();
  for (const index of range(10_000)) count(pending, 'noisy', `${String(index)}${'x'.repeat(4000)}`, index);
  count(pending, 'quiet', 'a', 1);
  const additions = await pending.additions();
  const segments = additions.flatMap((addition) => addition.segments);
  expect(segments.reduce((sum, { length }) => sum + length, 0)).toBeLessThan(24 * 2 ** 20);
  expect(additions.flatMap(({ dropped }) => dropped)).toEqual([['noisy', 9999]]);
  expect([...rowsOfSegment(segments.at(-1) ?? new Uint8Array())].at(-1)?.path).toBe('a');
  expect(inDeliveries(additions, 'run', 0).every((parts) => parts.length === 1)).toBe(true);
});

it('sends an active node of 0.7.0 the rows and buckets that it would make itself', async () => {
  const client = { displayName: 'app', entityId: 'e', address: '::1', tokenDigest: 'd' };
  const reader: Use = {
    tally: 'readers',
    namespaceId: 'n',
    subject: 'kv\na',
    facts: { path: 'a', client, version: 3 },
  };
  const role: Use = { tally: 'roles', namespaceId: 'n', subject: 'pki', facts: { event: 'used', name: 'roles/a' } };
  const granted = grant('p', 'a', '::1');
  const pending = new PendingUses();
  pending.count(['client'], { path: 'a', address: '::1', version: '3' }, 5, () => [reader, granted]);
  pending.count(['role'], { path: '', address: '', version: '' }, 5, () => [role]);
  const expected = [reader, role, granted].map((use) => ({
    key: bucketKey(use),
    namespaceId: use.namespaceId,
    rows: [{ subject: use.subject, facts: use.facts, firstMs: 5, lastMs: 5, runs: [[0, 1]] }],
    dropped: [],
  }));
  expect(JSON.stringify(await inBucketDeliveries(await pending.additions()))).toBe(JSON.stringify([expected]));
});

it('rejects a segment that is cut short', async () => {
  const pending = new PendingUses();
  count(pending, 'p', 'a', 1);
  const segment = (await pending.additions())[0]?.segments[0] ?? new Uint8Array();
  expect(() => [...rowsOfSegment(segment.subarray(0, -1))]).toThrow(expect.objectContaining({ code: 'corrupt' }));
});
