import { appendFile, copyFile, readFile, rename, truncate, writeFile } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';
import { entryAt, logFolder, timeAt } from './log-folder.fixture.ts';
import { scanLogs } from './scan-logs.work.ts';
import type { LogPlace, Scan, ScanOrder } from './scan-logs.work.ts';

const filter = { type: 'response', namespacePath: '' } as const;
const order: ScanOrder = { filter, limit: 10, workMs: 60_000 };
const idsOf = ({ found }: Scan): readonly (string | undefined)[] =>
  found.map(({ text }) => (JSON.parse(text) as { readonly request: { readonly id: string } }).request.id);

let logs: Awaited<ReturnType<typeof logFolder>>;
beforeEach(async () => {
  logs = await logFolder();
});
afterEach(() => logs.close());

it('reads all files, the newest entries first, whatever their names say', async () => {
  await logs.append('audit.log', entryAt(5), entryAt(6));
  await logs.append('audit.log.2', entryAt(1), entryAt(2));
  await logs.append('audit.log.1', entryAt(3), entryAt(4));
  await writeFile(logs.path('empty.log'), '');
  const paths = ['audit.log.2', 'empty.log', 'audit.log', 'audit.log.1', 'gone.log'].map(logs.path);
  const scan = await scanLogs(paths, order);
  expect(idsOf(scan)).toEqual(['r-6', 'r-5', 'r-4', 'r-3', 'r-2', 'r-1']);
  expect(scan).toMatchObject({ next: undefined, damaged: 0, unread: 0 });
});

it.each([
  ['renamed', (from: string, to: string) => rename(from, to)],
  ['copied and cut', async (from: string, to: string) => copyFile(from, to).then(() => truncate(from))],
])('goes on where it was when the file was %s meanwhile', async (_, rotate) => {
  await logs.append('audit.log', ...[1, 2, 3, 4, 5].map((second) => entryAt(second)));
  const first = await scanLogs([logs.path('audit.log')], { ...order, limit: 2 });
  expect(idsOf(first)).toEqual(['r-5', 'r-4']);
  await rotate(logs.path('audit.log'), logs.path('audit.log.1'));
  await logs.append('audit.log', entryAt(6));
  const paths = ['audit.log', 'audit.log.1'].map(logs.path);
  expect(idsOf(await scanLogs(paths, { ...order, ...(first.next && { from: first.next }) }))).toEqual([
    'r-3',
    'r-2',
    'r-1',
  ]);
});

it('goes on with older files when the one where it was is gone', async () => {
  await logs.append('new.log', entryAt(3), entryAt(4));
  await logs.append('old.log', entryAt(1), entryAt(2));
  const { next } = await scanLogs([logs.path('new.log'), logs.path('old.log')], { ...order, limit: 1 });
  await logs.append('newer.log', entryAt(9));
  const scan = await scanLogs([logs.path('newer.log'), logs.path('old.log')], {
    ...order,
    ...(next && { from: next }),
  });
  expect(idsOf(scan)).toEqual(['r-2', 'r-1']);
});

it('counts what is damaged, and says what the device missed', async () => {
  await logs.append('audit.log', entryAt(1), { time: timeAt(2), type: 'gap', missing_lines: 7 });
  await appendFile(logs.path('audit.log'), '{"time":"2026-01-01T00:00:02.500Z","type":"respo\n\u0000\u0001\n');
  await logs.append('audit.log', entryAt(3));
  // A line that is being written is no damage.
  await appendFile(logs.path('audit.log'), '{"time":"2026-01-01T00:00:04');
  const scan = await scanLogs([logs.path('audit.log')], order);
  expect(idsOf(scan)).toEqual(['r-3', 'r-1']);
  expect(scan).toMatchObject({ damaged: 2, missed: 7 });
});

it('finds a refusal once, whether or not its answer has an entry, and wherever a page ends', async () => {
  const error = 'permission denied';
  const [asked, refused] = [{ type: 'request' }, { type: 'request', error }];
  await logs.append('audit.log', entryAt(1, refused), entryAt(1, { error }), entryAt(2, refused));
  // A handler has refused the third.
  await logs.append('audit.log', entryAt(3, { error }), entryAt(4, asked), entryAt(4, { error }));
  await logs.append('audit.log', entryAt(5, refused), entryAt(5, { error }));
  const all = ['r-5', 'r-4', 'r-3', 'r-2', 'r-1'];
  expect(idsOf(await scanLogs([logs.path('audit.log')], order))).toEqual(all);
  const found: unknown[] = [];
  let from: LogPlace | undefined;
  do {
    const scan = await scanLogs([logs.path('audit.log')], { ...order, workMs: 0, ...(from && { from }) });
    found.push(...idsOf(scan));
    from = scan.next;
  } while (from);
  expect(found).toEqual(all);
});

it('gives lines that lie across blocks, in any language', async () => {
  const path = `secret/data/${'ü€😀'.repeat(20_000)}`;
  await logs.append('audit.log', ...[1, 2, 3, 4, 5, 6, 7, 8].map((second) => entryAt(second, { request: { path } })));
  const scan = await scanLogs([logs.path('audit.log')], { ...order, filter: { ...filter, path } });
  expect(scan.found).toHaveLength(8);
});

it('ends when its time is over, and goes on from there', async () => {
  await logs.append('audit.log', ...[1, 2, 3].map((second) => entryAt(second)));
  const found: unknown[] = [];
  let next: Scan['next'];
  for (let page = 0; page < 3; page++) {
    const scan = await scanLogs([logs.path('audit.log')], { ...order, workMs: 0, ...(next && { from: next }) });
    expect(scan.found).toHaveLength(1);
    expect(scan.reachedMs).toBe(Date.parse(timeAt(3 - page)));
    found.push(...idsOf(scan));
    ({ next } = scan);
  }
  expect(found).toEqual(['r-3', 'r-2', 'r-1']);
});

it('finds a time in the middle of a long file, with few looks at it', async () => {
  const filler = 'x'.repeat(2000);
  const entries = Array.from({ length: 5000 }, (_, second) => entryAt(second, { filler }));
  await logs.append('audit.log', ...entries);
  const at = (second: number): number => Date.parse(timeAt(second));
  const scan = await scanLogs([logs.path('audit.log')], {
    ...order,
    filter: { ...filter, sinceMs: at(1000), untilMs: at(1002) },
    workMs: 60_000,
  });
  expect(idsOf(scan)).toEqual(['r-1002', 'r-1001', 'r-1000']);
  expect(scan.next).toBeUndefined();
  // It stopped soon after the time, and did not go on to the first line.
  expect(scan.reachedMs).toBeGreaterThan(at(800));
});

it('shows of lines of log_raw who asked for what, and no value, whatever the device has now', async () => {
  await logs.append(
    'audit.log',
    entryAt(1, {
      auth: { client_token: 'hvs.canary', accessor: 'canary', metadata: { note: 'canary' } },
      request: { client_token: 'hvs.canary', data: { password: 'canary' }, headers: { a: ['canary'] } },
      response: { data: { password: 'canary' } },
      error: 'no such thing: canary',
    }),
  );
  const scan = await scanLogs([logs.path('audit.log')], order);
  expect(scan.found).toHaveLength(1);
  expect(scan.found[0]?.outcome).toBe('failed');
  expect(scan.found[0]?.text).not.toContain('canary');
  expect(idsOf(scan)).toEqual(['r-1']);
});

it('tells a namespace nothing of what the lines of others say', async () => {
  const other = { id: 'o', path: 'other/' };
  await logs.append('audit.log', entryAt(1), entryAt(2, { request: { namespace: other, data: { a: {} } } }));
  await appendFile(
    logs.path('audit.log'),
    '{"time":"2026-01-01T00:00:03Z","type":"response","path":"secret/data/app"}}\n',
  );
  const text = await readFile(logs.path('audit.log'), 'latin1');
  const first = await scanLogs([logs.path('audit.log')], { ...order, limit: 1 });
  const scansFor = (namespacePath: string, path: string): Promise<Scan[]> =>
    Array.fromAsync({ length: text.length + 1 }, (_, end) => {
      const from = { ...(first.found[0]?.here as LogPlace), end };
      return scanLogs([logs.path('audit.log')], { ...order, filter: { ...filter, namespacePath, path }, from });
    });
  expect(await scansFor('team/', 'secret/data/a*')).toEqual(await scansFor('team/', 'secret/data/b*'));
  // The root namespace sees all lines: it learns of the damaged one, and of no other.
  const damagedAt = text.lastIndexOf('\n', text.length - 2) + 1;
  const damaged = (await scansFor('', 'secret/data/a*')).map((scan) => scan.damaged);
  expect(damaged).toEqual(damaged.map((_, end) => (end > damagedAt ? 1 : 0)));
});

describe('gzip', () => {
  const compress = async (name: string) =>
    writeFile(logs.path(`${name}.gz`), gzipSync(await readFile(logs.path(name))));

  it.each([
    [1, 60_000],
    [3, 60_000],
    [4, 0],
    [100, 0],
  ])('is paged like any file, %i entries in %i ms', async (limit, workMs) => {
    const names = ['a.log.3', 'a.log.2', 'a.log.1', 'a.log'];
    const padding = 'x'.repeat(100_000);
    for (const [at, name] of names.entries()) {
      await logs.append(name, ...[1, 2, 3].map((second) => entryAt(at * 3 + second, { padding })));
      await compress(name);
    }
    const paths = ['a.log.3', 'a.log.3.gz', 'a.log.2.gz', 'a.log.1.gz', 'a.log'].map(logs.path);
    const ids = [];
    let from: LogPlace | undefined;
    do {
      const scan = await scanLogs(paths, { ...order, limit, workMs, ...(from && { from }) });
      expect(scan.found.length).toBeLessThanOrEqual(limit);
      ids.push(...idsOf(scan));
      from = scan.next;
    } while (from);
    expect(ids).toEqual(Array.from({ length: 12 }, (_, at) => `r-${String(12 - at)}`));
  });

  it('continues a cursor from before the compression', async () => {
    await logs.append('a.log', entryAt(1), entryAt(2), entryAt(3));
    const { next } = await scanLogs([logs.path('a.log')], { ...order, limit: 1 });
    await compress('a.log');
    expect(idsOf(await scanLogs([logs.path('a.log.gz')], { ...order, ...(next && { from: next }) }))).toEqual([
      'r-2',
      'r-1',
    ]);
  });

  it('counts a truncated file as unread', async () => {
    await logs.append('a.log', entryAt(1), entryAt(2));
    await writeFile(logs.path('a.log.gz'), gzipSync(await readFile(logs.path('a.log'))).subarray(0, -12));
    expect((await scanLogs([logs.path('a.log.gz')], order)).unread).toBe(1);
  });
});
