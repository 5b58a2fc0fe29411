import { buffer, text } from 'node:stream/consumers';
import { Pipeline } from '@coffer/core-pipeline';
import { Secret, systemClock, systemRandom } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import { NEVER_ABORTED, isStreamed } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { until } from '@coffer/testing';
import { LOG } from '../logging/logging.module.ts';
import type { Ending, Setup } from './endings.fixture.ts';
import { LABEL_HEADER, responseOf } from './test-server.fixture.ts';
import type { Call, OpenStream, Reply } from './test-server.fixture.ts';

/** The client under test. */
export interface Client extends Setup {
  readonly token: string;
  readonly namespace: NamespaceRef;
  readonly ending: Pick<Ending, 'status' | 'isSealed' | 'isStateless'>;
  /** A token that may approve requests. */
  readonly manager: string;
}

/** Begins to use a route while the right lasts. @returns the check for after its end */
export type Probe = (client: Client) => Promise<() => Promise<void>>;

/** The value of the secrets `test-kv/data/known` and `test-kv/data/guarded`. */
export const CANARY = 'canary-7f3a';

let labels = 0;

/** A request of the client in its namespace, with a label by which its audit entries are found. */
export function labelled(client: Client, call: Call): Call & { readonly label: string } {
  const label = String(labels++);
  const headers = { 'x-vault-namespace': client.namespace.path, ...call.headers, [LABEL_HEADER]: label };
  return { token: client.token, ...call, headers, label };
}

/** Whether the last entry of a request says that it was rejected. A sealed node has no audit devices. */
export function isAuditedAsRejected({ server, ending }: Client, label: string): boolean {
  const last = server.audited(label).at(-1);
  return ending.isSealed === true || (last?.type === 'response' && last.error !== undefined);
}

async function expectRejected(client: Client, call: Call, statuses = [client.ending.status ?? 403]): Promise<void> {
  const sent = labelled(client, call);
  const { status, text: body } = await client.server.call(sent);
  expect(statuses).toContain(status);
  expect(body).not.toContain(CANARY);
  expect(isAuditedAsRejected(client, sent.label)).toBe(true);
}

const post = (path: string, body: object): Call => ({ method: 'POST', path, body });

/** Closes whether or not there is something to send, and sends nothing that happened after the end. */
const stream =
  (
    kind: 'stream' | 'subscribe',
    paths: { busy: string; idle: string },
    emit: (client: Client, mark: string) => unknown,
  ): Probe =>
  async (client) => {
    const calls = [paths.busy, paths.idle].map((path) => labelled(client, { path }));
    const streams = await Promise.all(calls.map((call): Promise<OpenStream> => client.server[kind](call)));
    const received = (): string => streams.map((each) => each.received()).join();
    await emit(client, `before-${client.name}`);
    await until(() => received().includes(`before-${client.name}`));
    expect(streams.map((each) => each.isClosed())).toEqual([false, false]);
    return async () => {
      // A closed namespace and a sealed node take no write that would cause an event.
      if (client.ending.status === undefined || kind === 'stream') await emit(client, `after-${client.name}`);
      await until(() => streams.every((each) => each.isClosed()));
      expect(received()).not.toContain(`after-${client.name}`);
      expect(calls.map(({ label }) => isAuditedAsRejected(client, label))).toEqual([true, true]);
    };
  };

/** Asks the pipeline itself: over TCP, so small a download would be in the socket's buffers before the right ends. */
const download =
  (path: string, data = {}): Probe =>
  async (client) => {
    const { headers = {}, label } = labelled(client, { path });
    const { status, body } = await client.server.application.get(Pipeline).handle({
      ...{ id: systemRandom.uuid(), operation: 'read', namespace: client.namespace, path, data, headers },
      ...{ token: new Secret(client.token), connection: { remoteAddress: '127.0.0.1', remotePort: 1 } },
      ...{
        deadlineMs: systemClock.monotonicMs() + 60_000,
        signal: NEVER_ABORTED,
        noForwarding: true,
        allowStale: false,
      },
    });
    if (!isStreamed(body)) throw new Error(`${path}: ${String(status)} ${String(body)}`);
    return async () => {
      const { isSealed, status: expected = 403 } = client.ending;
      const failure = isSealed ? { code: 'sealed' } : { status: expected };
      await expect(body[Symbol.asyncIterator]().next()).rejects.toMatchObject(failure);
      expect(isAuditedAsRejected(client, label)).toBe(true);
    };
  };

let snapshot: Promise<Buffer> | undefined;

/** A snapshot with the secrets of the root namespace. */
export const snapshotOf = ({ server }: Setup): Promise<Buffer> =>
  (snapshot ??= server.begin({ path: 'sys/storage/raft/snapshot' }).then(buffer));

/** The request is authorized before the right ends, and its body arrives afterwards. */
const upload =
  (path: string): Probe =>
  async (client) => {
    const archive = await snapshotOf(client);
    const call = labelled(client, { method: 'POST', path });
    const sent = client.server.open(call);
    const response = responseOf(sent);
    sent.write(archive.subarray(0, 10));
    await until(() => client.server.audited(call.label).length > 0);
    expect(client.server.audited(call.label).map(({ type, error }) => error ?? type)).toEqual(['request']);
    return async () => {
      sent.end(archive.subarray(10));
      const reply = await response;
      expect([reply.statusCode, await text(reply)]).toEqual([client.ending.status ?? 403, expect.any(String)]);
      expect(isAuditedAsRejected(client, call.label)).toBe(true);
    };
  };

/** A node takes one restore at a time, so the three routes for it take turns from one ending to the next. */
function everyThird(turn: 0 | 1 | 2, probe: Probe): Probe {
  let runs = 0;
  return (client) => (runs++ % 3 === turn ? probe(client) : Promise.resolve(() => Promise.resolve()));
}

/** For a route that takes a root token, which ends only by revocation or by the seal. */
const withRootToken =
  (probe: Probe): Probe =>
  async (client) => {
    const token = (await client.write('auth/token/create')).auth.client_token;
    const check = await probe({ ...client, token });
    return async () => {
      if (!client.ending.isSealed) await client.write('auth/token/revoke', { token });
      await check();
    };
  };

/** The client presents somebody else's wrapping token. */
const takeWrapped =
  (path: string): Probe =>
  async (client) => {
    const call = { path: `${client.namespace.path}test-kv/data/known`, headers: { 'x-vault-wrap-ttl': '10h' } };
    const { token } = (await client.server.must(call)).wrap_info;
    return () => expectRejected(client, post(path, { token }));
  };

/** Also: a request of the client was approved, and whoever holds its wrapping token unwraps it, in any namespace. */
const unwrap: Probe = async (client) => {
  const checkOwn = await takeWrapped('sys/wrapping/unwrap')(client);
  if (client.ending.isStateless) return checkOwn;
  const { token, accessor } = (await client.server.must(labelled(client, { path: 'test-kv/data/guarded' }))).wrap_info;
  await client.write('sys/control-group/authorize', { accessor }, client.manager);
  return async () => {
    await checkOwn();
    const call = { ...post('sys/wrapping/unwrap', {}), token, headers: { 'x-vault-namespace': '' } };
    // The wrapping token goes with its namespace.
    await expectRejected(client, call, [client.ending.status === 404 ? 400 : (client.ending.status ?? 403)]);
  };
};

/** One of each type, each with an association of `SYNC_SOURCE`. */
export const SYNC_DESTINATIONS = ['aws-sm', 'azure-kv', 'gcp-sm', 'gh'].map(
  (type) => `sys/sync/destinations/${type}/probed`,
);
export const SYNC_SOURCE = { mount: 'test-kv', secret_name: 'known' };

const PATCH = { method: 'PATCH', headers: { 'content-type': 'application/merge-patch+json' } };

const SYNC: typeof INDIRECT = Object.fromEntries([
  ...['set', 'preview'].map((action) => {
    const call = {
      ...post(`sys/sync/destinations/gh/probed/associations/${action}`, SYNC_SOURCE),
      shows: '"sub_key":"value"',
    };
    return [`sys/sync/destinations/:type/:name/associations/${action} update`, call] as const;
  }),
  ...SYNC_DESTINATIONS.flatMap((path) => {
    const [route, call] = [path.replace('probed', ':name'), { ...post(path, {}), shows: 'connection_details' }];
    return [
      [`${route} update`, call],
      [`${route} patch`, { ...call, ...PATCH }],
    ] as const;
  }),
]);

/** Requests that reach `test-kv/` by way of another route, and what their response shows while they may. */
export const INDIRECT: Readonly<Record<string, Call & { readonly shows: string }>> = {
  'sys/secrets/copy update': {
    ...post('sys/secrets/copy', { from: 'test-kv/known', to: 'test-kv/copied', dry_run: true }),
    shows: 'test-kv/copied',
  },
  'sys/secrets/move update': {
    ...post('sys/secrets/move', { from: 'test-kv/known', to: 'test-kv/moved', dry_run: true }),
    shows: 'test-kv/moved',
  },
  'sys/secrets/rotated-keys/:path+ read': { path: 'sys/secrets/rotated-keys/test-kv/known', shows: '"keys"' },
  'sys/secrets/search read': { path: 'sys/secrets/search?path=test-kv&text=known', shows: 'test-kv/known' },
  ...SYNC,
  'sys/internal/explain update': {
    ...post('sys/internal/explain', { path: 'test-kv/data/known' }),
    shows: '"allowed":true',
  },
  'sys/internal/ui/mounts read': { path: 'sys/internal/ui/mounts', shows: 'test-kv/' },
  'sys/internal/ui/mounts/:path+ read': { path: 'sys/internal/ui/mounts/test-kv', shows: '"type":"kv"' },
  'sys/internal/ui/namespaces read': { path: 'sys/internal/ui/namespaces', shows: 'outer/' },
  'sys/internal/specs/openapi read': { path: 'sys/internal/specs/openapi', shows: '/test-kv/' },
  'sys/internal/specs/openapi update': { ...post('sys/internal/specs/openapi', {}), shows: '/test-kv/' },
};

export const isShown = ({ status, text: body }: Reply, shows: string): boolean =>
  status === 200 && body.includes(shows);

/** Routes that need no policy of their own respond with less, where the token is still valid. */
const indirect =
  (call: (typeof INDIRECT)[string]): Probe =>
  (client) =>
    Promise.resolve(async () => {
      const sent = labelled(client, call);
      const reply = await client.server.call(sent);
      expect(isShown(reply, call.shows)).toBe(false);
      if (reply.status === 200 && client.ending.status === undefined) return;
      expect(reply.status).toBe(client.ending.status ?? 403);
      expect(isAuditedAsRejected(client, sent.label)).toBe(true);
    });

const browserSession: Probe = async (client) => {
  const begin = { path: '/ui/v1/auth/token/lookup-self', headers: { 'x-coffer-session': 'begin' } };
  const { headers } = await client.server.call(labelled(client, begin));
  const [cookie = ''] = String(headers['set-cookie']).split(';');
  const session = { 'x-coffer-session': 'idle', cookie, 'x-coffer-half': String(headers['x-coffer-half']) };
  const call = { path: '/ui/v1/test-kv/data/known', token: '', headers: session };
  expect((await client.server.call(labelled(client, call))).text).toContain(CANARY);
  return () => expectRejected(client, call);
};

/** A route that is authorized by the rules for another path. @param status its response while the client may use it */
const borrowingRule =
  (call: Call, status: number): Probe =>
  async (client) => {
    expect((await client.server.call(labelled(client, call))).status).toBe(status);
    return () => expectRejected(client, call);
  };

const wellKnown: Probe = (client) =>
  Promise.resolve(() => expectRejected(client, post('/.well-known/est/simpleenroll', {})));

/** By the name of the route. */
export const PROBES: Readonly<Record<string, Probe>> = {
  'sys/monitor read': stream(
    'stream',
    { busy: 'sys/monitor?log_level=info', idle: 'sys/monitor?log_level=error' },
    ({ server }, mark) => server.application.get<Log>(LOG).info(mark),
  ),
  'sys/events/subscribe/:event_type+ read': stream(
    'subscribe',
    { busy: 'sys/events/subscribe/kv*?json=true', idle: 'sys/events/subscribe/none?json=true' },
    ({ write }, mark) => write(`test-kv/data/${mark}`, { data: {} }),
  ),
  'sys/storage/raft/snapshot read': download('sys/storage/raft/snapshot'),
  'sys/internal/counters/activity/export read': download('sys/internal/counters/activity/export', { format: 'csv' }),
  'sys/storage/raft/snapshot update': everyThird(0, upload('sys/storage/raft/snapshot')),
  'sys/storage/raft/snapshot-force update': everyThird(1, upload('sys/storage/raft/snapshot-force')),
  'sys/storage/raft/snapshot-dry-run update': everyThird(2, upload('sys/storage/raft/snapshot-dry-run')),
  'sys/secrets/recover update': upload('sys/secrets/recover?path=test-kv/known&to=test-kv/recovered'),
  'sys/import-job/snapshot update': withRootToken(upload('sys/import-job/snapshot')),
  'sys/import-job/verify-audit-log update': withRootToken(upload('sys/import-job/verify-audit-log')),
  'sys/wrapping/unwrap update': unwrap,
  'sys/wrapping/rewrap update': takeWrapped('sys/wrapping/rewrap'),
  ...Object.fromEntries(Object.entries(INDIRECT).map(([name, call]) => [name, indirect(call)])),
  'sys/control-group/reject update': borrowingRule(post('sys/control-group/reject', { accessor: 'unknown' }), 400),
  'sys/control-group/review update': borrowingRule(post('sys/control-group/review', { accessor: 'unknown' }), 400),
  'sys/control-group/review/values update': borrowingRule(
    post('sys/control-group/review/values', { accessor: 'unknown' }),
    400,
  ),
  'sys/control-group/reviews list': borrowingRule({ path: 'sys/control-group/reviews?list=true&after=~' }, 404),
  'sys/control-group/run update': borrowingRule(post('sys/control-group/run', { accessor: 'unknown' }), 400),
  'sys/dependents update': borrowingRule(post('sys/dependents', { path: 'test-kv/data/any' }), 200),
  'sys/internal/ui/session read': borrowingRule({ path: 'sys/internal/ui/session' }, 200),
  'sys/internal/ui/session update': borrowingRule(post('sys/internal/ui/session', {}), 403),
  'sys/internal/ui/session delete': borrowingRule({ method: 'DELETE', path: 'sys/internal/ui/session' }, 403),
  '/ui/v1/:path+ any': browserSession,
  '/.well-known/:path+ any': wellKnown,
};
