import { once } from 'node:events';
import { ManualClock, until } from '@coffer/testing';
import { TestServer } from '../test-server.fixture.ts';
import type { Forwarded } from './forward.ts';
import type { CachedAnswer } from './lease-cache.ts';
import { StaticCache } from './static-cache.ts';

const REFRESH_MS = 60_000;
const KV = { mount_type: 'kv', lease_duration: 0, data: { data: { a: 'one' }, metadata: { deletion_time: '' } } };
const NEWER = { ...KV, data: { ...KV.data, data: { a: 'two' } } };
const WRAPPED = { mount_type: 'kv', data: null, wrap_info: { token: 'pending' } };
const LOCKED = 'API access to this namespace has been locked by an administrator - "sealed/" must be unlocked';

describe('the cache of static secrets', () => {
  const server = new TestServer();
  let clock: ManualClock;
  let end: AbortController;
  let cache: StaticCache;
  let lookup: object;
  let rights: readonly string[];
  /** What a token gets for a secret, where that is not `NEWER`. */
  let responses: Record<string, { readonly status?: number; readonly body?: object }>;

  beforeAll(() => server.open());
  afterAll(() => server.close());
  afterEach(() => end.abort());

  /** Returns once the cache has seen everything that the server has sent. */
  async function heard(send: () => void): Promise<void> {
    send();
    const [socket] = server.subscribers.slice(-1);
    socket?.ping();
    if (socket) await once(socket, 'pong');
  }

  async function start(isPessimistic = false): Promise<void> {
    [clock, end] = [new ManualClock(), new AbortController()];
    lookup = { accessor: 'acc', num_uses: 0, ttl: 0, expire_time: null };
    [rights, responses] = [['read', 'subscribe'], {}];
    server.subscribers.length = 0;
    server.answer = ({ request, token, body }) => {
      if (request.endsWith('lookup-self')) return { body: { data: lookup } };
      if (!request.endsWith('capabilities-self')) return responses[token] ?? { body: NEWER };
      const { paths } = JSON.parse(body) as { paths: string[] };
      return { body: { data: Object.fromEntries(paths.map((path) => [path, rights])) } };
    };
    cache = new StaticCache({ refreshSeconds: REFRESH_MS / 1000, isPessimistic }, server.world(clock));
    void cache.run(end.signal);
    void cache.follow('own', () => undefined, end.signal);
    await until(() => server.subscribers.length > 0);
    await heard(() => undefined);
  }

  const request = (url = '/v1/kv/data/a', headers = {}, method = 'GET'): Forwarded => ({
    method,
    url,
    headers,
    body: Buffer.alloc(0),
  });
  const answer = (body: object = KV, status = 200): CachedAnswer => ({
    status,
    headers: {},
    body: Buffer.from(JSON.stringify(body)),
  });
  const read = (asked = request(), given = answer(), token = 'app'): Promise<unknown> =>
    cache.around(asked, token, () => Promise.resolve(given));
  const found = (asked = request(), token = 'app'): string | undefined =>
    cache.find(asked, token)?.answer.body.toString();
  const tell = (type: string, path: string): Promise<void> =>
    heard(() => {
      const data = { event_type: type, event: { metadata: { path } }, plugin_info: { mount_path: 'kv/' } };
      server.subscribers.at(-1)?.send(JSON.stringify({ data }));
    });

  /** Lets two refreshes begin: the first one has ended then, and one after a lost right asks nothing. */
  async function refreshed(): Promise<void> {
    server.seen.length = 0;
    while (server.seen.length < 2 && found() !== undefined) await clock.advance(REFRESH_MS / 100);
  }

  it('gives a secret only to a token that has read that version in that namespace', async () => {
    await start();
    await read();
    expect(found()).toContain('one');
    expect(found(request(), 'other')).toBeUndefined();
    expect(found(request(), '')).toBeUndefined();
    expect(found(request('/v1/kv/data/a?version=1'))).toBeUndefined();
    expect(found(request(undefined, { 'x-vault-namespace': 'b' }))).toBeUndefined();
    expect(found(request(undefined, { 'x-vault-wrap-ttl': '1m' }))).toBeUndefined();
  });

  it.each([
    'kv/import/a',
    'sys/secrets/copy',
    'sys/secrets/move',
    'sys/secrets/recover?path=kv/a',
    'sys/storage/raft/snapshot',
    'sys/storage/raft/snapshot-force',
  ])('does not serve the former value after a write to %s', async (path) => {
    await start();
    await read();
    await read(request(`/v1/${path}`, {}, 'POST'), answer({}, 204));
    expect(found() ?? '').not.toContain('one');
  });

  it('keeps its secrets when a restore is rejected', async () => {
    await start();
    await read();
    for (const status of [403, 503])
      await read(request('/v1/sys/storage/raft/snapshot', {}, 'POST'), answer({}, status));
    expect(found()).toContain('one');
  });

  it.each([
    ['a list', request('/v1/kv/data/a?list=true'), answer()],
    ['another engine', request(), answer({ ...KV, mount_type: 'cubbyhole' })],
    ['metadata', request(), answer({ ...KV, data: { versions: {} } })],
    ['a wrapped response', request(), answer({ ...KV, wrap_info: {} })],
    ['a read for another address', request(undefined, { 'x-forwarded-for': '10.1.1.1' }), answer()],
    ['a read with MFA', request(undefined, { 'x-vault-mfa': 'a:1' }), answer()],
    ['a deleted version', request(), answer(KV, 404)],
  ])('does not cache %s', async (_what, asked, given) => {
    await start();
    await read(asked, given);
    expect(found(asked)).toBeUndefined();
  });

  it('caches nothing whose events the auto-auth token does not get', async () => {
    await start();
    rights = ['read'];
    await read();
    expect(found()).toBeUndefined();
  });

  it('caches nothing for a token with limited uses', async () => {
    await start();
    lookup = { num_uses: 3 };
    await read();
    expect(found()).toBeUndefined();
  });

  it.each([
    ['the token expires', (): CachedAnswer => ((lookup = { num_uses: 0, ttl: 10, expire_time: 'soon' }), answer())],
    [
      'the version is deleted',
      (): CachedAnswer => answer({ ...KV, data: { metadata: { deletion_time: new Date(clock.nowMs() + 10_000) } } }),
    ],
  ])('ends access when %s', async (_what, given) => {
    await start();
    await read(request(), given());
    expect(found()).toBeDefined();
    await clock.advance(10_000);
    expect(found()).toBeUndefined();
  });

  it('reads a secret again after an event', async () => {
    await start();
    await read();
    await tell('kv-v2/data-write', 'kv/data/b');
    expect(found()).toContain('one');
    await tell('kv-v2/data-write', 'kv/data/a');
    await until(() => found() !== undefined);
    expect(found()).toContain('two');
  });

  it('gives a newer value only to tokens that the server has given it', async () => {
    await start();
    for (const token of ['app', 'other']) await read(request(), answer(), token);
    responses.app = { body: WRAPPED };
    await tell('kv-v2/data-write', 'kv/data/a');
    await until(() => found(request(), 'other') !== undefined);
    expect(found(request(), 'other')).toContain('two');
    expect(found()).toBeUndefined();
  });

  it("shares an unchanged value, and no newer one, that another token's read brings", async () => {
    await start();
    await read(request(), answer({ ...KV, request_id: 'first' }));
    await read(request(), answer({ ...KV, request_id: 'second' }), 'other');
    expect(found()).toContain('one');
    await read(request(), answer(NEWER), 'other');
    expect(found()).toBeUndefined();
  });

  it.each(['metadata', 'destroy', 'delete'])('evicts all versions at an event of %s/', async (part) => {
    await start();
    const version = request('/v1/kv/data/a?version=1');
    await read(version);
    server.answer = () => ({ status: 404 });
    await tell(`kv-v2/${part}`, `kv/${part}/a`);
    expect(found(version)).toBeUndefined();
  });

  it('does not cache a response that an event has overtaken', async () => {
    await start();
    await cache.around(request(), 'app', () => tell('kv-v2/data-write', 'kv/data/a').then(() => answer()));
    expect(found()).toBeUndefined();
  });

  it.each([
    ['a write', () => read(request('/v1/kv/metadata/a', {}, 'DELETE'), answer({}, 204))],
    ['a denial', () => read(request(), answer({}, 403))],
    ['a sign that the token is revoked', () => read(request('/v1/other'), answer({ errors: ['invalid token'] }, 403))],
    ['a revocation', () => cache.evict('token', 'app')],
    ['a revocation by accessor', () => cache.evict('token_accessor', 'acc')],
    ['cache-clear', () => cache.evict('request_path', '/v1/kv/data/a')],
  ])('forgets at once after %s', async (_what, act) => {
    await start();
    await read();
    await act();
    expect(found()).toBeUndefined();
  });

  it.each([
    [200, KV, true, true],
    [200, WRAPPED, false, false],
    [400, { errors: ['bad'] }, false, false],
    [403, { errors: ['permission denied'] }, false, false],
    [429, { errors: ['rate limit quota exceeded'] }, false, false],
    [500, { errors: ['no audit device accepted the request'] }, false, false],
    [503, { errors: [LOCKED] }, false, false],
    [503, { errors: ['Vault is sealed'] }, false, true],
    [503, { errors: ['no active node can serve the request'] }, false, true],
    [502, {}, false, true],
    [503, { errors: ['Vault is sealed'] }, true, false],
  ])(
    'after a refresh that gives %i %j, pessimistic %s, keeps access: %s',
    async (status, body, isPessimistic, keeps) => {
      await start(isPessimistic);
      await read();
      responses.app = { status, body };
      await refreshed();
      expect(found() !== undefined).toBe(keeps);
    },
  );
});
