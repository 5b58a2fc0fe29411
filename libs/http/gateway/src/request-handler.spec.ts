import { connect } from 'node:net';
import { Readable } from 'node:stream';
import { NEVER_ABORTED } from '@coffer/sdk';
import { jest } from '@jest/globals';
import { AbandonedRequests } from './limits/abandoned-requests.ts';
import type { CorsRules } from './response/cors.ts';
import { ResponseHeaders } from './response/response-headers.ts';
import { ask, closeServers, serve } from './serving.fixture.ts';

afterEach(closeServers);

describe('a request over HTTP', () => {
  it.each([
    ['string', (): string => 'ü'],
    ['stream', (): Readable => Readable.from([Buffer.from('ü')])],
  ])('gets the bytes of its namespace header back with a %s body', async (_, body) => {
    const served = await serve({}, undefined, { status: 200, headers: {}, body: body() });
    const namespace = Buffer.from('büro').toString('latin1');
    expect(await ask(served, 'GET', '/v1/a', { 'x-vault-namespace': namespace })).toMatchObject({
      headers: { 'x-vault-namespace': namespace },
      body: 'ü',
    });
  });

  it.each([
    ['/v1/a', 200],
    ['/v1/a?list=maybe', 400],
  ])('to %s no longer counts as running after its %i', async (target, status) => {
    const finished = jest.fn();
    const follow = jest.spyOn(AbandonedRequests.prototype, 'follow').mockReturnValue(finished);
    const response = await ask(await serve(), 'GET', target).finally(() => follow.mockRestore());
    expect(response.status).toBe(status);
    expect(finished).toHaveBeenCalledTimes(1);
  });

  it('has its body overwritten after a sealed node has served it', async () => {
    const served = await serve();
    served.seal();
    const body = '{"key":"share"}';
    await fetch(`http://127.0.0.1:${String(served.port)}/v1/sys/unseal`, { method: 'POST', body });
    expect([...(served.seen[0]?.rawBody ?? [])]).toEqual(new Array(body.length).fill(0));
  });

  it.each([
    ['GET', '/v1/a/b', 'read', 'a/b'],
    ['GET', '/v1/a/b?list=true', 'list', 'a/b/'],
    ['GET', '/v1/a/b?list=True', 'list', 'a/b/'],
    ['GET', '/v1/a/b?scan=1', 'scan', 'a/b/'],
    ['GET', '/v1/a?help=1', 'help', 'a'],
    ['LINK', '/v1/a', 'list', 'a/'],
    ['BIND', '/v1/a/', 'scan', 'a/'],
    ['DELETE', '/v1/a', 'delete', 'a'],
    ['POST', '/v1/a', 'update', 'a'],
    ['PUT', '/v1/a', 'update', 'a'],
    ['HEAD', '/v1/secret/a', 'head', 'secret/a'],
    ['POST', '/v1/a?help=1', 'help', 'a'],
    ['GET', '/v1/a?help=', 'read', 'a'],
  ])('%s %s is a %s of %s', async (method, target, operation, path) => {
    const served = await serve();
    expect(await ask(served, method, target)).toMatchObject({ status: 200 });
    expect(served.seen).toEqual([expect.objectContaining({ operation, path })]);
  });

  it.each([
    ['LOCK', '/v1/a', 405],
    ['OPTIONS', '/v1/a', 405],
    ['GET', '/v1/a?list=maybe', 400],
    ['GET', '/v1/a?list=true&scan=true', 400],
    ['PATCH', '/v1/a', 400],
    ['GET', '/v1/a/%2e%2e/b', 400],
    ['GET', '/v1/a//b', 307],
  ])('%s %s goes no further', async (method, target, status) => {
    const served = await serve();
    expect((await ask(served, method, target)).status).toBe(status);
    expect(served.seen).toEqual([]);
  });

  it('has its body as it came where the path wants it so, within the limit of size', async () => {
    const served = await serve();
    const der = Buffer.from([0x30, 0x82, 0xff, 0x7b]);
    const types = ['application/ocsp-request', 'application/json', 'application/x-www-form-urlencoded'];
    for (const type of types)
      expect((await ask(served, 'POST', '/v1/raw/ocsp', { 'content-type': type }, der)).status).toBe(200);
    expect(served.seen.map(({ data, rawBody }) => [{ ...data }, rawBody])).toEqual(types.map(() => [{}, der]));
    expect((await ask(served, 'POST', '/v1/raw/ocsp', {}, Buffer.alloc(101))).status).toBe(413);
    expect((await ask(served, 'POST', '/v1/other', {}, der)).status).toBe(400);
  });

  it('is served where it could have a body and says nothing of one', async () => {
    const served = await serve();
    const socket = connect(served.port, '127.0.0.1');
    const heard = new Promise<string>((resolve) => socket.once('data', (data: Buffer) => resolve(data.toString())));
    socket.write('POST /v1/a HTTP/1.1\r\nHost: x\r\n\r\n');
    expect(await heard).toMatch(/^HTTP\/1.1 200 /);
    expect(served.seen).toEqual([expect.objectContaining({ operation: 'update', data: {} })]);
    socket.destroy();
  });

  it('is the last on its connection where a sealed node refuses it, so that a balancer finds another', async () => {
    const refused = { status: 503, headers: {}, body: '{"errors":["Vault is sealed"]}\n' };
    const served = await serve({}, undefined, refused);
    const connection = async (): Promise<unknown> =>
      (await ask(served, 'GET', '/v1/a', { connection: 'keep-alive' })).headers.connection;
    expect(await connection()).toBe('keep-alive');
    served.seal();
    expect(await connection()).toBe('close');
  });

  it('has its token from either header, and shows it in none', async () => {
    const served = await serve();
    await ask(served, 'GET', '/v1/a', { 'x-vault-token': 's.one' });
    await ask(served, 'GET', '/v1/a', { authorization: 'Bearer s.two' });
    await ask(served, 'GET', '/v1/a', { 'x-vault-token': 's.one', authorization: 'Bearer s.two' });
    await ask(served, 'GET', '/v1/a', { 'x-vault-token': '' });
    await ask(served, 'GET', '/v1/a', { authorization: 'Basic abc' });
    expect(served.seen.map(({ token }) => token?.reveal())).toEqual(['s.one', 's.two', 's.one', undefined, undefined]);
    expect(JSON.stringify(served.seen.map(({ headers }) => headers))).not.toContain('s.');
  });

  it('says for how long to wrap, in which namespace, and what it takes', async () => {
    const served = await serve();
    await ask(served, 'GET', '/v1/a?version=2&x=1&x=2', {
      'x-vault-wrap-ttl': '5m',
      'x-vault-wrap-format': 'JWT',
      'x-vault-namespace': 'team',
      'x-vault-no-request-forwarding': 'true',
      'x-vault-inconsistent': 'allow-stale',
    });
    expect(served.seen[0]).toMatchObject({
      wrapTtlSeconds: 300,
      wrapFormat: 'jwt',
      namespace: { path: 'team' },
      noForwarding: true,
      allowStale: true,
      connection: { remoteAddress: '127.0.0.1' },
    });
    expect({ ...served.seen[0]?.data }).toEqual({ version: '2', x: ['1', '2'] });
    for (const ttl of ['soon', '-5'])
      expect((await ask(served, 'GET', '/v1/a', { 'x-vault-wrap-ttl': ttl })).status).toBe(400);
    expect(served.seen).toHaveLength(1);
    // Another node may know it: that is found out on the way.
    await ask(served, 'GET', '/v1/a', { 'x-vault-namespace': 'gone' });
    expect(served.seen[1]).toMatchObject({ namespace: { id: '', path: 'gone' }, path: 'a' });
  });

  it('has data in JSON or of a form, and for PATCH only as a merge patch', async () => {
    const served = await serve();
    const form = { 'content-type': 'application/x-www-form-urlencoded' };
    await ask(served, 'POST', '/v1/a', {}, '{"n":1.50}');
    await ask(served, 'POST', '/v1/a', form, 'a=b&__proto__=c');
    for (const before of ['', '\t', '\r\n', '\ufeff', '\ufeff\r\n', ' \n '])
      await ask(served, 'POST', '/v1/a', form, `${before}{"a":1}`);
    await ask(served, 'PATCH', '/v1/a', { 'content-type': 'application/merge-patch+json' }, '{"a":null}');
    expect(served.seen.map(({ data }) => JSON.stringify(data))).toEqual([
      '{"n":1.50}',
      '{"a":"b","__proto__":"c"}',
      ...Array.from({ length: 6 }, () => '{"a":1}'),
      '{"a":null}',
    ]);
    // Neither a form nor JSON: what it holds must not become a name.
    for (const text of ['\u00a0{"password":"x"}', '\u000b{"password":"x"}', 'x{"password":"x"}'])
      expect((await ask(served, 'POST', '/v1/a', form, text)).status).toBe(400);
    const refused = await ask(served, 'PATCH', '/v1/a', { 'content-type': 'application/json' }, '{"a":1}');
    expect(refused.status).toBe(415);
    const secret = await ask(served, 'POST', '/v1/a', {}, '{"password":hunter2}');
    expect(secret).toMatchObject({ status: 400 });
    expect(secret.body).not.toContain('hunter2');
  });

  it('with too large a body is refused before it is sent, or when it grows, and the connection ends', async () => {
    const served = await serve();
    for (const head of [
      'Content-Length: 5000\r\n\r\n',
      `Transfer-Encoding: chunked\r\n\r\n40\r\n${'a'.repeat(64)}\r\n40\r\n${'a'.repeat(64)}\r\n`,
    ]) {
      const heard = await new Promise<string>((resolve) => {
        let text = '';
        const socket = connect(served.port, '127.0.0.1', () =>
          socket.write(`POST /v1/a HTTP/1.1\r\nHost: x\r\n${head}`),
        );
        socket.on('data', (chunk: Buffer) => (text += chunk.toString()));
        socket.on('error', () => undefined).on('close', () => resolve(text));
      });
      expect(heard).toMatch(/^HTTP\/1\.1 413 [^]*connection: close\r\n/i);
    }
    expect(served.seen).toEqual([]);
  });

  it('is given up when its body trickles in, and costs the others nothing', async () => {
    const served = await serve({ bodyTimeoutMs: 40 });
    const trickle = (): Promise<string> =>
      new Promise((resolve) => {
        let text = '';
        const socket = connect(served.port, '127.0.0.1', () =>
          socket.write('POST /v1/a HTTP/1.1\r\nHost: x\r\nContent-Length: 50\r\n\r\n{"a":'),
        );
        socket.on('data', (chunk: Buffer) => (text += chunk.toString()));
        socket.on('error', () => undefined).on('close', () => resolve(text));
      });
    const slow = Promise.all(Array.from({ length: 20 }, trickle));
    expect((await ask(served, 'POST', '/v1/a', {}, '{"a":1}')).status).toBe(200);
    for (const heard of await slow)
      expect(heard).toMatch(/^HTTP\/1\.1 408 [^]*connection: close\r\n[^]*"the request took too long to arrive"/i);
    expect(served.seen).toHaveLength(1);
  });

  it('with a body that nobody reads ends its connection, and without one keeps it', async () => {
    const served = await serve();
    const heard = (head: string): Promise<string> =>
      new Promise((resolve) => {
        const socket = connect(served.port, '127.0.0.1', () => socket.write(head));
        socket.once('data', (chunk: Buffer) => {
          resolve(chunk.toString());
          socket.destroy();
        });
      });
    for (const method of ['GET', 'LINK', 'DELETE']) {
      expect(await heard(`${method} /v1/a HTTP/1.1\r\nHost: x\r\n\r\n`)).toMatch(/connection: keep-alive/i);
      expect(await heard(`${method} /v1/a HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\n{`)).toMatch(
        /connection: close/i,
      );
    }
  });

  it('says which state it must see, and what to do where that is not there', async () => {
    const served = await serve();
    for (const [headers, expected] of [
      [{ 'x-vault-index': 'djE6' }, { requiredState: 'djE6', allowStale: false }],
      [
        { 'x-vault-index': 'djE6', 'x-vault-inconsistent': 'fail' },
        { requiredState: 'djE6', whenBehind: 'fail' },
      ],
      [{ 'x-vault-inconsistent': 'forward-active-node' }, { whenBehind: 'forward', allowStale: false }],
      [{ 'x-vault-forward': 'active-node' }, { toActive: true }],
    ] as const) {
      expect((await ask(served, 'GET', '/v1/a', headers)).status).toBe(200);
      expect(served.seen.at(-1)).toMatchObject(expected);
    }
    for (const headers of [{ 'x-vault-inconsistent': 'maybe' }, { 'x-vault-forward': 'elsewhere' }] as const) {
      const refused = await ask(served, 'GET', '/v1/a', headers);
      expect(refused.status).toBe(400);
      expect(refused.body).toMatch(/X-Vault-(Inconsistent|Forward): expected/);
    }
    expect(served.seen).toHaveLength(4);
  });

  it('is cancelled with its client where it writes', async () => {
    const served = await serve();
    await ask(served, 'GET', '/v1/a');
    await ask(served, 'DELETE', '/v1/a');
    await ask(served, 'GET', '/v1/a', { 'x-vault-wrap-ttl': '60' });
    expect(served.seen.map(({ signal }) => signal === NEVER_ABORTED)).toEqual([true, false, false]);
  });

  it('that its client gives up half-way reaches nobody', async () => {
    const served = await serve();
    await new Promise<void>((resolve) => {
      const socket = connect(served.port, '127.0.0.1', () => {
        socket.write('POST /v1/a HTTP/1.1\r\nHost: x\r\nContent-Length: 50\r\n\r\n{"a":', () => socket.destroy());
      });
      socket.on('close', () => resolve());
    });
    expect((await ask(served, 'GET', '/v1/after')).status).toBe(200);
    expect(served.seen.map(({ path }) => path)).toEqual(['after']);
  });

  it('is answered with the headers of the listener', async () => {
    const responseHeaders = new ResponseHeaders({
      default: { 'strict-transport-security': 'max-age=1', 'x-a': 'all', 'cache-control': 'private' },
      '4xx': { 'x-a': 'class' },
      '404': { 'x-a': 'one' },
    });
    const served = await serve({ responseHeaders });
    const told = async (path: string): Promise<unknown> => {
      const { status, headers } = await ask(served, 'GET', path);
      expect(headers['strict-transport-security']).toBe('max-age=1');
      // Once: what the listener says stands in the place of what the answer says.
      expect(headers['cache-control']).toBe('private');
      return [status, headers['x-a']];
    };
    expect(await told('/v1/a')).toEqual([200, 'all']);
    expect(await told('/v1/a/..')).toEqual([400, 'class']);
    expect(await told('/v1//a')).toEqual([307, 'all']);
  });

  it('is answered with 500 where the answer has headers that no protocol can carry', async () => {
    const served = await serve({}, undefined, {
      status: 200,
      headers: { 'x-odd': 'a\r\nb: c' },
      body: 'secret',
    });
    expect(await ask(served, 'GET', '/v1/a')).toMatchObject({ status: 500, body: '' });
    expect((await ask(served, 'GET', '/v1/a/..')).status).toBe(400);
  });

  it('is refused where the proxies say nothing', async () => {
    const forwardedFor = {
      authorizedCidrs: ['127.0.0.1'],
      hopSkips: 0,
      rejectNotPresent: true,
      rejectNotAuthorized: true,
    };
    const served = await serve({ forwardedFor });
    expect((await ask(served, 'GET', '/v1/a')).status).toBe(400);
    await ask(served, 'GET', '/v1/a', { 'x-forwarded-for': '9.9.9.9' });
    expect(served.seen.map(({ connection }) => connection.remoteAddress)).toEqual(['9.9.9.9']);
  });
});

describe('a request from a web page', () => {
  const cors: CorsRules = {
    judge: (origin) => (origin === 'https://good' ? { allowedHeaders: ['X-Vault-Token', 'X-Own'] } : 'refused'),
  };

  it('is served where its origin is allowed, with headers that say so', async () => {
    const served = await serve({}, cors);
    expect(await ask(served, 'POST', '/v1/a', { origin: 'https://good' }, '{"a":1}')).toMatchObject({
      status: 200,
      headers: { 'access-control-allow-origin': 'https://good', vary: 'Origin', 'content-type': 'application/json' },
      body: '{"ok":true}\n',
    });
    expect(JSON.stringify(served.seen[0]?.data)).toBe('{"a":1}');
  });

  it('may bring what its browser knows of the user only where that is said', async () => {
    const header = async (rules: CorsRules) =>
      (await ask(await serve({}, rules), 'GET', '/v1/a', { origin: 'https://good' })).headers[
        'access-control-allow-credentials'
      ];
    expect(await header(cors)).toBeUndefined();
    expect(await header({ judge: () => ({ allowedHeaders: [], allowCredentials: true }) })).toBe('true');
  });

  it('is refused from other origins, before anything is done', async () => {
    const served = await serve({}, cors);
    for (const method of ['GET', 'OPTIONS']) {
      const answer = await ask(served, method, '/v1/a', { origin: 'https://bad' });
      expect(answer.status).toBe(403);
      expect(answer.headers['access-control-allow-origin']).toBeUndefined();
    }
    expect(served.seen).toEqual([]);
  });

  it('may be asked about first', async () => {
    const served = await serve({}, cors);
    const origin = 'https://good';
    const answer = await ask(served, 'OPTIONS', '/v1/a', { origin, 'access-control-request-method': 'LIST' });
    expect(answer).toMatchObject({
      status: 200,
      headers: {
        'access-control-allow-methods': 'DELETE,GET,OPTIONS,POST,PUT,PATCH,LIST,SCAN',
        'access-control-allow-headers': 'X-Vault-Token,X-Own',
        'access-control-max-age': '300',
      },
      body: '',
    });
    expect((await ask(served, 'OPTIONS', '/v1/a', { origin, 'access-control-request-method': 'TRACE' })).status).toBe(
      405,
    );
    expect(served.seen).toEqual([]);
  });

  it('is served without a word while CORS is off, and answered when the rules fail', async () => {
    const off = await ask(await serve({}, { judge: () => undefined }), 'GET', '/v1/a', { origin: 'https://bad' });
    expect(off).toMatchObject({ status: 200 });
    expect(off.headers['access-control-allow-origin']).toBeUndefined();
    const broken = await serve({}, { judge: () => Promise.reject(new Error('no storage')) });
    expect((await ask(broken, 'GET', '/v1/a', { origin: 'https://bad' })).status).toBe(500);
    expect((await ask(broken, 'GET', '/v1/a')).status).toBe(200);
  });
});
