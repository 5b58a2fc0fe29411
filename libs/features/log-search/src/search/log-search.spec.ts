import { appendFile, readFile, readdir, rename, writeFile } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';
import { silentLog, systemClock } from '@coffer/kernel';
import { NEVER_ABORTED, ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { AuditDeviceRecord, Client, OffLoop } from '@coffer/core-api';
import { entryAt, logFolder } from './log-folder.fixture.ts';
import { LogSearch } from './log-search.ts';
import type { LogAnswer, LogQuestion } from './log-search.ts';
import type { Scan, ScanOrder } from './scan-logs.work.ts';

const client = { signal: NEVER_ABORTED, connection: { remoteAddress: '10.0.0.9' } } as Client;
const fileReads: OffLoop = { run: async (work, args) => work.run(...args), close: () => Promise.resolve() };
const devices = (options: Readonly<Record<string, string>> = {}): readonly AuditDeviceRecord[] =>
  ['syslog/', 'file/'].map((path) => ({ path, type: path, description: '', local: false, options, salt: '' }));

type Ask = (told: Uint8Array) => Promise<Uint8Array>;

let logs: Awaited<ReturnType<typeof logFolder>>;
beforeEach(async () => {
  logs = await logFolder();
});
afterEach(() => logs.close());

async function filesOf(nodeId: string) {
  const rotated = (await readdir(logs.path(''))).filter((name) => name.startsWith(`${nodeId}.log.`));
  return [`${nodeId}.log`, ...rotated].map(logs.path);
}

/** A cluster of nodes, each with a log file of its name; the first is asked. */
function cluster(names: readonly string[], records = devices(), away = new Set<string>(), reads = fileReads) {
  const asks = new Map<string, Ask>();
  const searches = names.map((nodeId) => {
    const search = new LogSearch({
      clients: () => ({ readableEntityIds: () => Promise.resolve([]) }),
      identity: { linkedIds: (id) => [id] },
      unsearchedSites: () => Promise.resolve([]),
      audit: {
        ...logs.chained,
        list: () => records,
        hash: (_, text) => `hmac-sha256:${text}`,
        files: async (path) => (path === 'file/' ? filesOf(nodeId) : undefined),
      },
      namespaces: { byId: (id) => [ROOT_NAMESPACE, team].find((known) => known.id === id) },
      otherNodes: {
        nodeId,
        list: () =>
          names.filter((name) => name !== nodeId).map((name) => ({ nodeId: name, apiAddress: '', clusterAddress: '' })),
        askNode: (node, _, told) =>
          away.has(node.nodeId) ? Promise.reject(new Error('away')) : (asks.get(node.nodeId) as Ask)(told),
        answer: (_, handler) => void asks.set(nodeId, handler),
      },
      fileReads: reads,
      clock: systemClock,
      log: silentLog,
    });
    search.start();
    return search;
  });
  const ask = (question: Partial<LogQuestion> = {}, namespace = ROOT_NAMESPACE): Promise<LogAnswer> =>
    (searches[0] as LogSearch).search({ filter: { type: 'response' }, limit: 100, ...question }, namespace, client);
  return { ask, asks, away };
}

const team: NamespaceRef = { id: 't-2', path: 'team/' };
const idsOf = ({ entries }: LogAnswer) => entries.map(({ nodeId, entry }) => `${nodeId} ${entry.request?.id ?? ''}`);

it('pages through the logs of all nodes, and repeats and loses nothing', async () => {
  for (let second = 0; second < 30; second++) await logs.append(`${'abc'[second % 3] ?? ''}.log`, entryAt(second));
  const { ask } = cluster(['a', 'b', 'c']);
  const seen: string[] = [];
  let cursor: string | undefined;
  let pages = 0;
  do {
    const answer = await ask({ limit: 7, cursor });
    seen.push(...idsOf(answer));
    ({ cursor } = answer);
    pages++;
  } while (cursor !== undefined && pages < 20);
  expect(pages).toBe(5);
  expect(seen).toEqual(Array.from({ length: 30 }, (_, at) => `${'abc'[(29 - at) % 3] ?? ''} r-${String(29 - at)}`));
});

it('names nodes that do not answer, and goes on with them where the others are', async () => {
  for (const second of [1, 3, 5]) await logs.append('a.log', entryAt(second));
  for (const second of [2, 4, 6]) await logs.append('b.log', entryAt(second));
  const { ask, away } = cluster(['a', 'b'], devices(), new Set(['b']));
  const first = await ask({ limit: 2 });
  expect([idsOf(first), first.silent]).toEqual([['a r-5', 'a r-3'], ['b']]);
  away.clear();
  const second = await ask({ cursor: first.cursor });
  expect([idsOf(second), second.silent]).toEqual([['b r-2', 'a r-1'], []]);
  expect(second.isComplete).toBe(false);
});

it('is complete if a node that missed a page continues from its own position', async () => {
  for (const second of [1, 3, 5]) await logs.append('a.log', entryAt(second));
  for (const second of [2, 4]) await logs.append('b.log', entryAt(second));
  const { ask, away } = cluster(['a', 'b']);
  const first = await ask({ limit: 1 });
  away.add('b');
  const second = await ask({ limit: 1, cursor: first.cursor });
  away.clear();
  const last = await ask({ cursor: second.cursor });
  expect([idsOf(last), last.isComplete]).toEqual([['b r-4', 'b r-2', 'a r-1'], true]);
});

async function allPages(ask: ReturnType<typeof cluster>['ask'], limit: number) {
  const pages = [await ask({ limit })];
  while (pages.at(-1)?.cursor !== undefined) pages.push(await ask({ limit, cursor: pages.at(-1)?.cursor }));
  return { ids: pages.flatMap(idsOf), isComplete: pages.at(-1)?.isComplete };
}

it.each([1, 100])('is incomplete after a file that could not be read, with pages of %i', async (limit) => {
  await logs.append('a.log.2', entryAt(1), entryAt(2), entryAt(3));
  await logs.append('plain', entryAt(4), entryAt(5));
  await writeFile(logs.path('a.log.1.gz'), gzipSync(await readFile(logs.path('plain'))).subarray(0, -12));
  const { ids, isComplete } = await allPages(cluster(['a']).ask, limit);
  expect([ids.at(-1), isComplete]).toEqual(['a r-1', false]);
});

it.each([
  ['a damaged line', '{"time":"2026-01-01T00:00:03.500Z","type":"respo'],
  ['entries that the device missed', '{"time":"2026-01-01T00:00:03.500Z","type":"gap","missing_lines":7}'],
])('is incomplete after %s, on the same page or an earlier one', async (_, line) => {
  await logs.append('a.log', entryAt(1), entryAt(2), entryAt(3));
  await appendFile(logs.path('a.log'), `${line}\n`);
  await logs.append('a.log', entryAt(4));
  const ids = ['a r-4', 'a r-3', 'a r-2', 'a r-1'];
  for (const limit of [1, 100]) expect(await allPages(cluster(['a']).ask, limit)).toEqual({ ids, isComplete: false });
});

it.each([1, 2, 3, 4])('loses nothing if files are rotated between their listing and read %i', async (rotatedAt) => {
  await logs.append('a.log.1', entryAt(1), entryAt(2));
  await logs.append('a.log', entryAt(3), entryAt(4));
  let reads = 0;
  const run: OffLoop['run'] = async (work, args) => {
    if (++reads === rotatedAt) {
      await rename(logs.path('a.log.1'), logs.path('a.log.2'));
      await rename(logs.path('a.log'), logs.path('a.log.3'));
    }
    return work.run(...args);
  };
  const { ask } = cluster(['a'], devices(), new Set(), { ...fileReads, run });
  expect(await allPages(ask, 1)).toEqual({ ids: ['a r-4', 'a r-3', 'a r-2', 'a r-1'], isComplete: true });
});

it('looks for a value as the device wrote it', async () => {
  await logs.append('a.log', entryAt(1, { request: { data: { token: 'hmac-sha256:hvs.1' } } }), entryAt(2));
  await logs.append('a.log', entryAt(3, { auth: { accessor: 'plain' } }));
  const { ask } = cluster(['a']);
  expect(idsOf(await ask({ value: 'hvs.1' }))).toEqual(['a r-1']);
  expect(idsOf(await ask({ accessor: 'aa' }))).toEqual(['a r-2', 'a r-1']);
  expect(idsOf(await ask({ accessor: 'plain' }))).toEqual([]);
  const open = cluster(['a'], devices({ hmac_accessor: 'false' }));
  expect(idsOf(await open.ask({ accessor: 'plain' }))).toEqual(['a r-3']);
});

it('shows a namespace nothing of others, not even of a former one of its name', async () => {
  const inside = (second: number, id: string, path?: string) =>
    entryAt(second, { request: { namespace: { id, path } } });
  await logs.append(
    'a.log',
    inside(1, 't-1', 'team/'),
    inside(2, 't-2', 'team/'),
    inside(3, 'o', 'other/'),
    entryAt(4),
  );
  const { ask } = cluster(['a']);
  expect(idsOf(await ask({}, team))).toEqual(['a r-2']);
  expect(idsOf(await ask())).toEqual(['a r-4', 'a r-3', 'a r-2', 'a r-1']);
});

it('says what to enable, and which devices there are', async () => {
  const { ask } = cluster(['a'], devices().slice(0, 1));
  await expect(ask()).rejects.toThrow('coffer audit enable file file_path=');
  await expect(cluster(['a']).ask({ device: 'other' })).rejects.toThrow(
    '"other": expected an audit device that writes to files',
  );
  await expect(cluster(['a']).ask({ cursor: 'bm9uZQ' })).rejects.toThrow(
    'cursor: expected the cursor returned with the previous page',
  );
});

it('reads nothing more of a disk that hangs until it has answered', async () => {
  await logs.append('a.log', entryAt(1));
  const disk = Promise.withResolvers<undefined>();
  const run: OffLoop['run'] = async (work, args) => disk.promise.then(() => work.run(...args));
  const { asks } = cluster(['a'], devices(), new Set(), { ...fileReads, run });
  const order: ScanOrder = { filter: { type: 'response', namespacePath: '' }, limit: 1, workMs: 1000 };
  const scan = async (): Promise<Scan> => {
    const answer = await (asks.get('a') as Ask)(Buffer.from(JSON.stringify({ device: 'file/', order })));
    return JSON.parse(Buffer.from(answer).toString('utf8')) as Scan;
  };
  const first = scan();
  const second = scan();
  setTimeout(disk.resolve, 100, undefined);
  await expect(second).rejects.toThrow('the previous search is still waiting');
  expect((await first).found).toHaveLength(1);
  expect((await scan()).found).toHaveLength(1);
});

it('says that it does not search JSONx, where it would find nothing', async () => {
  const { ask } = cluster(['a'], devices({ format: 'jsonx' }));
  await expect(ask()).rejects.toThrow('no audit device writes to searchable files');
  await expect(ask({ device: 'file' })).rejects.toThrow('device "file" writes JSONx');
});
