import { jest } from '@jest/globals';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import type { AddressInfo } from 'node:net';
import { systemClock } from '@coffer/kernel';
import type { AgentListenerConfig, TemplateSettings } from '../config/agent-config.ts';
import { TestServer } from '../test-server.fixture.ts';
import { BodyRoom } from './body-room.ts';
import { LeaseCache } from './lease-cache.ts';
import { requestHandler } from './request-handler.ts';
import type { ProxySite } from './request-handler.ts';

const LISTENER: AgentListenerConfig = {
  address: '',
  isUnix: false,
  asksForHeader: false,
  mayQuit: false,
  servesMetricsOnly: false,
};
const SETTINGS: TemplateSettings = {
  exitsOnRetryFailure: false,
  retriesMax: 0,
  staticIntervalSeconds: 300,
  renewalThreshold: 0.9,
};

describe('requests through an agent', () => {
  const server = new TestServer();
  const stranger = new TestServer();
  const refused: string[] = [];
  let useToken: ProxySite['config']['useToken'] = 'yes';
  let cache: LeaseCache;
  let listener = LISTENER;
  let retriesMax = 0;
  const bodies = new BodyRoom();
  const quit = jest.fn();
  const proxy = createServer((request, response) =>
    requestHandler(listener, {
      config: { useToken, proxyRetriesMax: retriesMax },
      world: server.world({ ...systemClock, after: (_delayMs, run) => systemClock.after(0, run) }),
      cache,
      bodies,
      ownToken: () => 'own',
      refused: (token) => void refused.push(token),
      quit,
    })(request, response),
  );

  beforeAll(async () => {
    await server.open();
    await stranger.open();
    await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', () => resolve()));
  });
  afterAll(async () => {
    proxy.closeAllConnections();
    proxy.close();
    await server.close();
    await stranger.close();
  });
  beforeEach(() => {
    server.seen.length = 0;
    refused.length = 0;
    retriesMax = 0;
    useToken = 'yes';
    listener = LISTENER;
    cache = new LeaseCache(SETTINGS, server.world(), () => undefined);
    server.answer = () => ({ body: { data: {} } });
  });
  afterEach(() => cache.stop());

  /** Sends a request as it is written, and gives the answer. */
  const ask = (lines: string, body = '', host = 'localhost'): Promise<string> =>
    new Promise((resolve, reject) => {
      const socket = connect((proxy.address() as AddressInfo).port, '127.0.0.1');
      let text = '';
      socket.on('data', (chunk) => (text += String(chunk)));
      socket.on('error', reject).on('close', () => resolve(text));
      socket.write(
        `${lines}\r\nhost: ${host}\r\nconnection: close\r\ncontent-length: ${String(body.length)}\r\n\r\n${body}`,
      );
    });

  it.each([
    [503, 3],
    [412, 3],
    [403, 1],
  ])('are retried as often as num_retries says: status %d', async (status, attempts) => {
    retriesMax = 2;
    server.answer = () => ({ status, body: { errors: [] } });
    expect(await ask('GET /v1/kv/a HTTP/1.1')).toContain(`HTTP/1.1 ${String(status)}`);
    expect(server.seen).toHaveLength(attempts);
  });

  it('never go to another server, however they are written', async () => {
    const { host } = new URL(stranger.world().settings.address);
    await ask(`GET //${host}/v1/a HTTP/1.1`);
    await ask(`GET /\\${host}/v1/a HTTP/1.1`);
    await ask(`GET /@${host}/v1/a HTTP/1.1`);
    expect(await ask(`GET http://${host}/v1/a HTTP/1.1`)).toContain('400 Bad Request');
    expect(stranger.seen).toEqual([]);
    expect(server.seen).toHaveLength(3);
  });

  it.each<[ProxySite['config']['useToken'], string, string]>([
    ['yes', 'x-a: b', 'own'],
    ['yes', 'x-vault-token: theirs', 'theirs'],
    ['yes', 'authorization: Bearer theirs', 'theirs'],
    ['force', 'x-vault-token: theirs', 'own'],
    ['no', 'x-a: b', ''],
  ])('go with the right token: %s, %s', async (use, header, token) => {
    useToken = use;
    await ask(`GET /v1/kv/a HTTP/1.1\r\n${header}`);
    expect(server.seen).toMatchObject([{ request: 'GET /v1/kv/a', token }]);
  });

  it('that a listener does not serve do nothing', async () => {
    listener = { ...LISTENER, servesMetricsOnly: true };
    const evict = jest.spyOn(cache, 'evict');
    expect(await ask('POST /agent/v1/cache-clear HTTP/1.1', '{"type":"all"}')).toContain('404 Not Found');
    expect(evict).not.toHaveBeenCalled();
    expect(await ask('GET /agent/v1/metrics HTTP/1.1')).toContain('200 OK');
  });

  it.each(['{"type":"request_path","value":5}', '{"type":"lease","value":[""]}', '[]', 'all'])(
    'clear no cache by %s',
    async (body) => {
      expect(await ask('POST /agent/v1/cache-clear HTTP/1.1', body)).toMatch(
        /^HTTP\S+ 400 [^]*string fields type and value/,
      );
    },
  );

  it('end the agent only where its listener says so, and with the header that it asks for', async () => {
    const end = (header = 'x-a: b'): Promise<string> => ask(`POST /agent/v1/quit HTTP/1.1\r\n${header}`);
    expect(await end()).toContain('404 Not Found');
    listener = { ...LISTENER, mayQuit: true, asksForHeader: true };
    expect(await end()).toContain('412 Precondition Failed');
    expect(quit).not.toHaveBeenCalled();
    expect(await end('x-vault-request: true')).toContain('200 OK');
    expect(quit).toHaveBeenCalledTimes(1);
  });

  it('are refused where a page of a browser has its own name lead here', async () => {
    expect(await ask('GET /v1/kv/a HTTP/1.1', '', 'evil.example:8100')).toContain('421 Misdirected Request');
    for (const host of ['127.0.0.1:8100', '[::1]:8100', 'LOCALHOST:8100'])
      expect(await ask('GET /v1/kv/a HTTP/1.1', '', host)).toContain('200 OK');
    expect(server.seen).toHaveLength(3);
  });

  it.each(['revoke%2Dself', '/revoke-self', '%72evoke-self'])('end a token by any spelling: %s', async (end) => {
    const evict = jest.spyOn(cache, 'evict');
    await ask(`POST /v1/auth/token/${end} HTTP/1.1\r\nx-vault-token: theirs`);
    expect(evict).toHaveBeenCalledWith('token', 'theirs');
  });

  it('tell of a token that is refused', async () => {
    server.answer = () => ({ status: 403, body: { errors: ['permission denied'] } });
    expect(await ask('GET /v1/kv/a HTTP/1.1')).toContain('permission denied');
    await ask('GET /v1/kv/a HTTP/1.1\r\nx-vault-token: theirs');
    expect(refused).toEqual(['own']);
  });

  it('get an answer with a lease once, until it is revoked', async () => {
    let count = 0;
    server.answer = ({ request }) =>
      request.startsWith('GET')
        ? { body: { lease_id: `db/creds/a/${String(++count)}`, lease_duration: 600, renewable: true, data: {} } }
        : { status: 204 };
    const creds = (header = ''): Promise<string> => ask(`GET /v1/db/creds/a HTTP/1.1${header}`);
    expect(await creds()).toMatch(/x-cache: MISS[^]*db\/creds\/a\/1/i);
    expect(await creds()).toMatch(/x-cache: HIT[^]*db\/creds\/a\/1/i);
    // Leases of tokens that the agent does not keep alive may end at any time.
    expect(await creds('\r\nx-vault-token: theirs')).toMatch(/x-cache: MISS/i);
    expect(await creds('\r\nx-vault-token: theirs')).toMatch(/x-cache: MISS/i);
    await ask('PUT /v1/sys/leases/revoke HTTP/1.1', '{"lease_id":"db/creds/a/1"}');
    expect(await creds()).toMatch(/x-cache: MISS[^]*db\/creds\/a\/4/i);
    await ask('PUT /v1/sys/leases/revoke/db/creds/a/4 HTTP/1.1');
    expect(await creds()).toMatch(/x-cache: MISS[^]*db\/creds\/a\/5/i);
    await ask('POST /v1/sys/revoke/db/creds/a/5?sync=true HTTP/1.1', '{}');
    expect(await creds()).toMatch(/x-cache: MISS[^]*db\/creds\/a\/6/i);
    await ask('PUT /v1/sys/leases/revoke-prefix/db/creds HTTP/1.1');
    expect(await creds()).toMatch(/x-cache: MISS[^]*db\/creds\/a\/7/i);
  });

  it('get one lease where many ask at the same time', async () => {
    server.answer = () => ({ body: { lease_id: `db/creds/a/${String(server.seen.length)}`, lease_duration: 600 } });
    const answers = await Promise.all(Array.from({ length: 20 }, () => ask('GET /v1/db/creds/a HTTP/1.1')));
    for (const answer of answers) expect(answer).toContain('db/creds/a/1"');
    expect(server.seen).toHaveLength(1);
  });

  it('all reach the server where the answer is not kept', async () => {
    await Promise.all(Array.from({ length: 5 }, () => ask('GET /v1/kv/a HTTP/1.1')));
    expect(server.seen).toHaveLength(5);
  });

  it.each(['x-vault-mfa: phone:123456', 'authorization: Negotiate YQ=='])(
    'get no login of another who showed more: %s',
    async (header) => {
      useToken = 'no';
      server.answer = () => ({ body: { auth: { client_token: 'made', lease_duration: 600 } } });
      const login = (more: string): Promise<string> => ask(`PUT /v1/auth/a/login HTTP/1.1\r\n${more}`, '{}');
      await login(header);
      expect(await login(header)).toMatch(/x-cache: HIT/i);
      expect(await login('x-a: b')).toMatch(/x-cache: MISS/i);
    },
  );

  it('keep their authorization, unless it is a token', async () => {
    await ask('POST /v1/identity/oidc/provider/a/token HTTP/1.1\r\nauthorization: Basic YTpi');
    useToken = 'force';
    await ask('GET /v1/kv/a HTTP/1.1\r\nauthorization: Bearer theirs');
    expect(server.seen.map(({ headers }) => headers.authorization)).toEqual(['Basic YTpi', undefined]);
  });

  it.each(['auth/token/renew-self', 'team/auth/token/renew', 'sys/leases/renew', 'sys/renew/a', 'sys/wrapping/unwrap'])(
    'reach the server each time: %s',
    async (path) => {
      server.answer = () => ({ body: { lease_id: 'db/creds/a/1', lease_duration: 600 } });
      await ask(`PUT /v1/${path} HTTP/1.1`, '{}');
      await ask(`PUT /v1/${path} HTTP/1.1`, '{}');
      expect(server.seen).toHaveLength(2);
    },
  );

  it.each([
    'lookup-self',
    'lookup',
    '%6cookup-self/',
    './lookup-self',
    'a\\%2e%2e/lookup-self',
    'lookup-self#',
    'renew-self',
    'renew',
  ])('learn nothing of the token of the agent: %s', async (end) => {
    server.answer = ({ token }) => ({
      body: end.startsWith('renew')
        ? { auth: { client_token: token, accessor: `of ${token}`, lease_duration: 600 } }
        : { data: { id: token, accessor: `of ${token}`, ttl: 600 } },
    });
    const hidden = await ask(`PUT /v1/auth/token/${end} HTTP/1.1`);
    expect(hidden).toContain(':600');
    expect(hidden).not.toContain('own');
    expect(await ask(`PUT /v1/auth/token/${end} HTTP/1.1\r\nx-vault-token: theirs`)).toContain('"of theirs"');
  });

  it('get help without the token of the agent, which OpenBao puts there', async () => {
    server.answer = ({ token }) => ({ body: { help: 'Looks up a token.', id: token } });
    expect(await ask('GET /v1/auth/token/lookup-self?help=1 HTTP/1.1')).toContain('{"help":"Looks up a token."}');
  });

  it('get no wrapped lookup of the token of the agent, which they could unwrap', async () => {
    const wrapped = 'GET /v1/auth/token/lookup-self HTTP/1.1\r\nx-vault-wrap-ttl: 60';
    expect(await ask(wrapped)).toMatch(/400 Bad Request[^]*X-Vault-Wrap-TTL/);
    expect(server.seen).toEqual([]);
    expect(await ask(`${wrapped}\r\nx-vault-token: theirs`)).toContain('200 OK');
  });

  it('end a lease or a token in a namespace that the path names', async () => {
    const evict = jest.spyOn(cache, 'evict');
    await ask('PUT /v1/team/sys/leases/revoke HTTP/1.1', '{"lease_id":"db/creds/a/1"}');
    await ask('PUT /v1/team/auth/token/revoke-self HTTP/1.1\r\nx-vault-token: theirs');
    expect(await ask('PUT /v1/kv/sys/revoke HTTP/1.1', 'a=b')).toContain('200 OK');
    expect(evict.mock.calls).toEqual([
      ['lease', 'db/creds/a/1'],
      ['token', 'theirs'],
    ]);
  });

  it('get a stream as it comes', async () => {
    server.answer = () => ({ stream: 'a line of the log' });
    const socket = connect((proxy.address() as AddressInfo).port, '127.0.0.1');
    socket.write('GET /v1/sys/monitor HTTP/1.1\r\nhost: localhost\r\n\r\n');
    let text = '';
    for await (const chunk of socket) {
      text += String(chunk);
      if (text.includes('a line of the log')) break;
    }
    expect(text).toContain('200 OK');
  });

  it.each([
    ['{"type":"all"}', '200 OK'],
    ['{"type":"lease"}', '400 Bad Request'],
    ['{"type":"magic","value":"a"}', '400 Bad Request'],
    ['nonsense', '400 Bad Request'],
  ])('clear the cache: %s', async (body, status) => {
    expect(await ask('POST /agent/v1/cache-clear HTTP/1.1', body)).toContain(status);
  });
});
