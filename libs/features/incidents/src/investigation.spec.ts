import { appendFile } from 'node:fs/promises';
import type { OffLoop } from '@coffer/core-api';
import { NodeStreams } from '@coffer/feature-log-search';
import { entryAt, logFolder, timeAt } from '@coffer/feature-log-search/log-folder.fixture';
import { Secret, silentLog, systemClock, systemRandom } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { NEVER_ABORTED, ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { jest } from '@jest/globals';
import { targetsOf } from './exposed-targets.ts';
import { reportOf } from './incident-report.ts';
import type { IncidentReport } from './incident-report.ts';
import { Investigation, REQUESTS_MAX } from './investigation.ts';

const TEAM: NamespaceRef = { id: 't-2', path: 'team/' };
const NO_FINDINGS = {
  tokens: [],
  leases: [],
  credentials: [],
  static_roles: [],
  secrets: [],
  copies: { rows: [], hidden: [], gaps: [], notes: [] },
  unhandled: [],
};
const NO_LIMIT_MS = 3_600_000;
const fileReads: OffLoop = { run: async (work, args) => work.run(...args), close: () => Promise.resolve() };
const device = { path: 'file/', type: 'file', description: '', local: false, options: {}, salt: '' };
const hmac = (text: string): string => `hmac-sha256:${Buffer.from(text).toString('hex').padEnd(64, '0')}`;

let logs: Awaited<ReturnType<typeof logFolder>>;
beforeEach(async () => {
  logs = await logFolder();
});
afterEach(() => logs.close());

const readBy = (accessor: string, second: number, request = {}): object =>
  entryAt(second, {
    auth: { accessor: hmac(accessor), token_issue_time: timeAt(second) },
    request: { mount_accessor: 'kv_1', ...request },
  });
const createdBy = (parent: string, child: string, second: number): object => ({
  ...readBy(parent, second, { operation: 'update', mount_point: 'auth/token/', path: 'auth/token/create-orphan' }),
  response: { auth: { accessor: hmac(child), token_issue_time: timeAt(second) } },
});

async function* none(): AsyncGenerator<never> {
  yield* await Promise.resolve([]);
}

/** Of the accessor `leaked`, on one node without valid tokens. */
function investigation(namespace = ROOT_NAMESPACE, clock: Clock = systemClock): Investigation {
  const audit = {
    ...logs.chained,
    list: () => [device],
    hash: (_: string, text: string) => hmac(text),
    files: () => Promise.resolve([logs.path('a.log')]),
  };
  const otherNodes = {
    nodeId: 'a',
    list: () => [],
    askNode: () => Promise.reject(new Error('alone')),
    answer: () => undefined,
  };
  return new Investigation(
    {
      ...{ audit, clock, leases: { ofToken: none } },
      streams: new NodeStreams(
        { audit, otherNodes, fileReads, clock: systemClock, log: silentLog, random: systemRandom },
        'trace',
      ),
      tokens: { revocable: { all: none }, descendants: none, formerCreators: none },
      mounts: {
        fields: { idFields: [], loginFields: [] },
        certificateLogins: [],
        routeOf: () => Promise.resolve(undefined),
        builtInRouteOf: () => undefined,
        serves: () => false,
        keepsSecrets: () => Promise.resolve(false),
      },
      namespaces: {
        byId: (id) => [ROOT_NAMESPACE, TEAM].find((known) => known.id === id),
        within: (top) => ReadableStream.from([top]),
      },
    },
    { type: 'accessor', value: new Secret('leaked'), entityIds: [], tokens: [], leases: [] },
    { device, namespace, sinceMs: undefined, untilMs: undefined, signal: NEVER_ABORTED },
  );
}

async function reportAfter(found: Investigation, budgetMs = NO_LIMIT_MS): Promise<IncidentReport> {
  await found.run(budgetMs);
  return reportOf(found, NO_FINDINGS, 0, []);
}

const flood = (count: number): readonly object[] =>
  Array.from({ length: count }, (_, at) => readBy('leaked', 100 + at));

it('finds a child and its write behind more requests than a report lists', async () => {
  await logs.append(
    'a.log',
    createdBy('leaked', 'child', 1),
    readBy('child', 2, { operation: 'update', mount_point: 'sys/', path: 'sys/policies/acl/hidden' }),
    ...flood(REQUESTS_MAX),
  );
  const found = investigation();
  const { requests, complete, warnings } = await reportAfter(found);
  expect([requests.length, complete, warnings]).toEqual([
    REQUESTS_MAX,
    false,
    [expect.stringMatching(/^2 requests beyond/)],
  ]);
  expect((await targetsOf(found)).unhandled.map(({ path }) => path)).toContain('sys/policies/acl/hidden');
});

it('follows a chain of 600 tokens that have ended in three passes', async () => {
  const names = ['leaked', ...Array.from({ length: 600 }, (_, at) => `t${String(at)}`)];
  const chain = names.slice(1).map((child, at) => createdBy(names[at] ?? '', child, at * 10));
  await logs.append('a.log', ...chain, readBy('t599', 60_000), readBy('other', 60_001));
  const found = investigation();
  const search = jest.spyOn(found.trail, 'search');
  const { requests, complete } = await reportAfter(found);
  expect(search).toHaveBeenCalledTimes(3);
  expect([requests.length, requests.at(-1)?.token_label, complete]).toEqual([601, 'token-601', true]);
});

it('says how far back it came when its time ran out', async () => {
  await logs.append('a.log', ...flood(6000));
  let monotonicMs = 0;
  const clock = { nowMs: () => systemClock.nowMs(), monotonicMs: () => (monotonicMs += 1000) } as Clock;
  const { requests, nodes, complete, warnings } = await reportAfter(investigation(ROOT_NAMESPACE, clock), 1500);
  expect([complete, warnings[0]]).toEqual([false, expect.stringContaining('ran out of time')]);
  expect(requests.length).toBeLessThan(6000);
  // No file was read to its end.
  expect(nodes[0]?.start_time).toBe(nodes[0]?.end_time);
});

it('adds in a second run what has happened since, and nothing twice', async () => {
  const now = Math.floor((systemClock.nowMs() - Date.parse(timeAt(0))) / 1000);
  await logs.append('a.log', readBy('leaked', now));
  const found = investigation();
  expect((await reportAfter(found)).requests).toHaveLength(1);
  await logs.append('a.log', createdBy('leaked', 'late', now + 1), readBy('late', now + 2));
  expect((await reportAfter(found)).requests.map(({ token_label: label }) => label)).toEqual([
    'token-1',
    'token-1',
    'token-2',
  ]);
});

it('reports gaps and damaged lines once, however often it reads them', async () => {
  await logs.append('a.log', createdBy('leaked', 'child', 1));
  await logs.append('deleted.log', readBy('leaked', 2));
  await appendFile(logs.path('a.log'), '{"time":"2026\n');
  await logs.append('a.log', readBy('child', 3));
  const { complete, warnings } = await reportAfter(investigation());
  expect([complete, warnings]).toEqual([
    false,
    [expect.stringContaining('missing audit entry 2 '), expect.stringContaining('damaged')],
  ]);
});

it('leaves out a deleted namespace that had the same path', async () => {
  await logs.append(
    'a.log',
    readBy('leaked', 1, { namespace: { ...TEAM, id: 't-1' } }),
    readBy('leaked', 2, { namespace: TEAM }),
  );
  expect((await reportAfter(investigation(TEAM))).requests.map(({ request_id: id }) => id)).toEqual(['r-2']);
});
