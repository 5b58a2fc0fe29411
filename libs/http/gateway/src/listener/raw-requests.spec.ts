import { Socket, connect } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { jest } from '@jest/globals';
import { silentLog, systemClock, systemRandom } from '@coffer/kernel';
import type { Namespaces } from '@coffer/core-api';
import type { Pipeline, Rendered } from '@coffer/core-pipeline';
import type { Request } from '@coffer/sdk';
import { until } from '@coffer/testing';
import { certify } from '@coffer/testing/certificates';
import { BodyBudget } from '../limits/body-budget.ts';
import { Listener } from './listener.ts';
import type { ListenerOptions } from './listener-options.ts';
import { BASE, talk } from './open-listener.fixture.ts';
import { RequestHandler } from '../request-handler.ts';
import { ResponseHeaders } from '../response/response-headers.ts';

/** What each path answers beside telling the request. */
const ANSWERS: Readonly<Record<string, Partial<Rendered>>> = {
  none: { status: 204, body: undefined },
  // What HTTP has no place for.
  forbidden: { status: 204, body: 'HTTP/1.1 200 OK\r\n\r\n' },
  letters: { body: '"ä€"\n' },
  large: { body: 'x'.repeat(300_000) },
  odd: { headers: { 'x-a': 'b\nc' } },
  bytes: { body: Buffer.from([0, 255, 13, 10]) },
};

async function* pieces(): AsyncGenerator<Uint8Array> {
  yield Buffer.from('one');
  yield Buffer.alloc(0);
  await new Promise(setImmediate);
  yield Buffer.from('two');
}

/** Tells what it was asked, now or a little later. */
function answerTo({ operation, path, data, headers, token, connection }: Request): Rendered | Promise<Rendered> {
  const told = { operation, path, data, headers, token: token?.reveal(), from: connection.remoteAddress };
  const name = path.split('/')[0] ?? '';
  const usual = { status: 200, headers: { 'content-type': 'application/json' }, body: `${JSON.stringify(told)}\n` };
  const rendered = { ...usual, ...ANSWERS[name], ...(name === 'stream' ? { body: pieces() } : {}) };
  return name === 'late' ? new Promise((resolve) => setImmediate(() => resolve(rendered))) : rendered;
}

interface Front {
  readonly listener: Listener;
  readonly isKnown: jest.Mock<() => Promise<boolean>>;
}

const fronts: Front[] = [];
afterEach(async () => {
  await Promise.all(fronts.splice(0).map(({ listener }) => listener.close(0)));
});

async function open(
  options: Partial<ListenerOptions> = {},
  handle: (request: Request) => unknown = answerTo,
  bodies = new BodyBudget(),
): Promise<Front> {
  const isKnown = jest.fn(() => Promise.resolve(true));
  const pipeline = {
    bodyForm: (_: unknown, path: string) =>
      path.startsWith('raw') ? 'raw' : path.startsWith('streamed') ? 'streamed' : 'parsed',
    sealed: false,
    isKnown,
    saltedIdAtOnce: () => undefined,
    preauthorize: () => Promise.resolve(),
    openBodyBytesMax: () => Promise.resolve(undefined),
    handle,
  } as unknown as Pipeline;
  const namespaces = { resolve: (path: string, rest: string) => ({ namespace: { id: path, path }, path: rest }) };
  const responseHeaders = new ResponseHeaders({ default: { 'x-all': 'a' }, '4xx': { 'x-refused': 'b' } });
  const handler = new RequestHandler(
    {
      pipeline,
      namespaces: namespaces as unknown as Namespaces,
      clock: systemClock,
      random: systemRandom,
      log: silentLog,
      bodies,
    },
    { bodyBytesMax: 2000, bodyTimeoutMs: 0, requestDurationMsMax: 90_000, responseHeaders },
  );
  const listener = new Listener(handler, (_, response) => response.end('page'), { ...BASE, ...options });
  await listener.open();
  const front = { listener, isKnown };
  fronts.push(front);
  return front;
}

const withoutDate = (heard: string): string => heard.replaceAll(/^Date: .*$/gm, 'Date');

const hear = async ({ listener }: Front, sent: readonly (string | Buffer)[]): Promise<string> =>
  withoutDate(await talk(listener.port, sent));

const HOST = 'Host: x\r\n';
const get = (path: string, more = ''): string => `GET /v1/${path} HTTP/1.1\r\n${HOST}${more}\r\n`;
const post = (path: string, body: string, more = ''): string =>
  `POST /v1/${path} HTTP/1.1\r\n${HOST}${more}Content-Length: ${String(Buffer.byteLength(body))}\r\n\r\n${body}`;
const END = get('end', 'Connection: close\r\n');

/** Each gets one response, and its connection stays open. */
const PLAIN: readonly string[] = [
  get('a'),
  get('a?list=true&x=%20'),
  get('a', 'X-Vault-Token: t\r\nX-Vault-Namespace: b\r\nConnection: Keep-Alive\r\nContent-Length: 0\r\n'),
  get('late'),
  get('none'),
  get('forbidden'),
  get('letters'),
  get('large'),
  get('bytes'),
  get('stream'),
  get('a//b'),
  get('a', 'X-Forwarded-For:  1.2.3.4 , 5.6.7.8 \r\nAuthorization: Bearer t\r\nEmpty:\r\n'),
  `LIST /v1/a HTTP/1.1\r\n${HOST}\r\n`,
  `SCAN /v1/a HTTP/1.1\r\n${HOST}\r\n`,
  `DELETE /v1/a HTTP/1.1\r\n${HOST}\r\n`,
  post('a', '{"b":"ä"}'),
  post('a', 'b=c', 'Content-Type: application/x-www-form-urlencoded\r\n'),
  post('raw', 'LIST /v1/a HTTP/1.1\r\n\r\n'),
  post('streamed', 'a'),
  post('a', '{'),
  post('a', ''),
  post('a', `{"a":"${'b'.repeat(3000)}"}`),
  post('a', '{}', 'Content-Type: application/merge-patch+json\r\n').replace('POST', 'PATCH'),
  post('a', '{}').replace('POST', 'PATCH'),
];

/** Unusual or malformed requests. */
const ODD: readonly string[] = [
  get('odd'),
  get('a').replace('/v1/', '/ui/'),
  get('a').replace('/v1/', '//v1/'),
  get('a').replace('/v1/', 'http://x/v1/'),
  get('a"b'),
  get('a#b'),
  get('ä'),
  get('a b'),
  get('a').replace('1.1', '1.0'),
  get('a').replace('1.1', '1.2'),
  get('a').replace(HOST, ''),
  get('a', HOST),
  get('a', 'A: b\r\na: c\r\n'),
  get('a', 'X-Vault-Token: a\r\nX-Vault-Token: b\r\n'),
  get('a', 'A : b\r\n'),
  get('a', ' A: b\r\n'),
  get('a', 'A: b\r\n c\r\n'),
  get('a', 'A:\tb\t\r\n'),
  get('a', 'A: ä\r\n'),
  get('a', 'A: \0\r\n'),
  get('a', 'A: b\rc\r\n'),
  get('a', 'A: b\nC: d\r\n'),
  get('a', 'A\r\n'),
  get('a', ': b\r\n'),
  get('a', 'constructor: b\r\n__proto__: c\r\n'),
  get('a', `${'A'.repeat(70)}: b\r\n`),
  get('a', `A: ${'b'.repeat(5000)}\r\n`),
  get('a', 'Origin: https://a\r\n'),
  get('a', 'Expect: 100-continue\r\n'),
  get('a', 'Expect: more\r\n'),
  get('a', 'Upgrade: h2c\r\nConnection: Upgrade\r\n'),
  get('a', 'Connection: close, keep-alive\r\n'),
  get('a', 'TE: trailers\r\n'),
  get('a', 'Content-Length: 3\r\n') + 'abc',
  get('a', 'Content-Length: 00\r\n'),
  get('a', 'Content-Length: +0\r\n'),
  get('a', 'Content-Length: 0\r\nContent-Length: 0\r\n'),
  get('a', 'Transfer-Encoding: chunked\r\n') + '0\r\n\r\n',
  post('a', '{}', 'Transfer-Encoding: chunked\r\n'),
  `POST /v1/a HTTP/1.1\r\n${HOST}Transfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n`,
  `HEAD /v1/a HTTP/1.1\r\n${HOST}\r\n`,
  `OPTIONS /v1/a HTTP/1.1\r\n${HOST}\r\n`,
  `LINK /v1/a HTTP/1.1\r\n${HOST}\r\n`,
  `get /v1/a HTTP/1.1\r\n${HOST}\r\n`,
  `\r\n${get('a')}`,
  `${get('a')}\r\n`,
  get('a').replaceAll('\r\n', '\n'),
  get('a').replace(' ', '  '),
  get('a').replace(' HTTP', '\tHTTP'),
  'nonsense\r\n\r\n',
];

/** Numbers that are the same in each run. */
function numbers(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state = (Math.imul(state, 1_103_515_245) + 12_345) >>> 0;
    return (state >>> 8) % below;
  };
}

describe('raw requests', () => {
  it('get the same responses one by one and pipelined', async () => {
    const front = await open();
    const last = await hear(front, [END]);
    let singly = '';
    for (const text of PLAIN) {
      const heard = await hear(front, [text + END]);
      expect([
        text,
        heard.match(/^HTTP\/1\.1 \d{3} |(?<=[^\n])HTTP\/1\.1 \d{3} /gm)?.length,
        heard.endsWith(last),
      ]).toEqual([text, 2, true]);
      singly += heard.slice(0, -last.length);
    }
    expect(await hear(front, [PLAIN.join('') + END])).toBe(singly + last);
  });

  it('that are malformed do not disturb the response before them', async () => {
    const front = await open();
    const first = (await hear(front, [get('a') + END])).split(/(?=HTTP\/1\.1 )/)[0] ?? '';
    expect(first).toContain('"path":"a"');
    for (const text of ODD) {
      const heard = await hear(front, [get('a') + text + END]);
      expect([text, heard.slice(0, first.length)]).toEqual([text, first]);
    }
  });

  it('get the same responses wherever their bytes are cut', async () => {
    const next = numbers(1);
    const front = await open();
    // The connection of a request without a reader for its body ends or goes on as the body is late or not.
    const all = PLAIN.filter((text) => !text.includes('b'.repeat(2000)) && !/^(PATCH|POST \/v1\/streamed)/.test(text));
    const heard = Array.from({ length: 100 }, async () => {
      const text = Array.from({ length: 1 + next(5) }, () => all[next(all.length)]).join('') + END;
      const bytes = Buffer.from(text);
      expect([text, await hear(front, cutUp(bytes, next))]).toEqual([text, await hear(front, [bytes])]);
    });
    await Promise.all(heard);
  });
});

function cutUp(bytes: Buffer, next: (below: number) => number): readonly Buffer[] {
  const pieces: Buffer[] = [];
  for (let at = 0; at < bytes.length;) {
    const size = 1 + next(next(3) === 0 ? 20 : 400);
    pieces.push(bytes.subarray(at, at + size));
    at += size;
  }
  return pieces;
}

/** Opens a connection, and collects what it hears. */
function dial(port: number): { readonly socket: Socket; readonly heard: () => string; readonly ended: Promise<void> } {
  const socket = connect({ port, host: '127.0.0.1', noDelay: true });
  let heard = '';
  socket.on('data', (chunk: Buffer) => (heard += chunk.toString('latin1'))).on('error', () => undefined);
  return { socket, heard: () => heard, ended: new Promise((resolve) => socket.on('close', () => resolve())) };
}

describe('a connection', () => {
  it('may have TLS, and the address that a proxy tells', async () => {
    const { certPem: cert, keyPem: key } = await certify('CN=server');
    const proxyProtocol = { behavior: 'use_always', authorizedAddrs: [] } as const;
    const { listener } = await open({ proxyProtocol, tls: { cert, key } });
    const { socket } = dial(listener.port);
    socket.write('PROXY TCP4 10.1.2.3 192.168.0.1 12345 443\r\n');
    const secured = connectTls({ socket, rejectUnauthorized: false });
    let heard = '';
    secured
      .on('data', (chunk: Buffer) => (heard += chunk.toString('latin1')))
      .write(get('a') + post('late', '{}') + END);
    await new Promise((resolve) => secured.on('close', resolve));
    expect(heard.match(/"from":"10\.1\.2\.3"/g)).toHaveLength(3);
  });

  it('is no stranger any more once it has shown a good token', async () => {
    const { listener, isKnown } = await open();
    const { socket, heard } = dial(listener.port);
    const ask = async (more: string, count: number): Promise<void> => {
      socket.write(get('a', more));
      await until(() => heard().split('"path"').length > count);
    };
    await ask('', 1);
    expect(isKnown).not.toHaveBeenCalled();
    await ask('X-Vault-Token: t\r\n', 2);
    await until(() => isKnown.mock.calls.length === 1);
    await ask('X-Vault-Token: t\r\n', 3);
    await ask('', 4);
    expect(isKnown).toHaveBeenCalledTimes(1);
    socket.destroy();
  });

  it('ends when its client asks nothing in time', async () => {
    const front = await open({ headerTimeoutMs: 300, idleTimeoutMs: 300 });
    expect(await hear(front, [])).toBe('');
    expect(await hear(front, [get('a')])).toMatch(/^HTTP\/1\.1 200 /);
    expect(await hear(front, [get('a'), get('a').slice(0, -2)])).toMatch(/200 OK[^]* 408 /);
  });

  it('gives up an answer that takes too long, and tells its handler that the client is gone', async () => {
    let given: AbortSignal | undefined;
    const never = ({ signal }: Request): Promise<never> => {
      given = signal;
      return new Promise(() => undefined);
    };
    const { listener } = await open({ writeTimeoutMs: 20 }, never);
    expect(await talk(listener.port, [post('a', '{}')])).toBe('');
    await until(() => given?.aborted === true);
  });

  it('outlasts the idle timeout while its streamed response has nothing to send', async () => {
    const more = Promise.withResolvers<undefined>();
    async function* quiet(): AsyncGenerator<Uint8Array> {
      yield Buffer.from('one');
      await more.promise;
      yield Buffer.from('two');
    }
    const timeouts = jest.spyOn(Socket.prototype, 'setTimeout');
    const { listener } = await open({}, () => ({ status: 200, headers: {}, body: quiet() }));
    const { socket, heard, ended } = dial(listener.port);
    socket.write(END);
    await until(() => heard().includes('one'));
    const served = (timeouts.mock.contexts as Socket[]).find(({ localPort }) => localPort === listener.port);
    timeouts.mockRestore();
    expect(served?.emit('timeout')).toBe(true);
    more.resolve(undefined);
    await ended;
    expect(heard()).toContain('two');
  });

  it('tells its client to go elsewhere, and closes when nothing is asked', async () => {
    let finish = (): void => undefined;
    const { listener } = await open({}, (request) =>
      request.path === 'wait'
        ? new Promise((resolve) => (finish = () => resolve(answerTo(request))))
        : answerTo(request),
    );
    const [busy, resting] = [dial(listener.port), dial(listener.port)];
    busy.socket.write(get('wait'));
    resting.socket.write(get('a'));
    await until(() => resting.heard().includes('"path"'));
    await listener.sendAway(1);
    expect(await talk(listener.port, [get('a')])).toMatch(/Connection: close/);
    const closed = listener.close(10_000);
    await resting.ended;
    finish();
    await Promise.all([busy.ended, closed]);
    expect(busy.heard()).toMatch(/Connection: close[^]*"path":"wait"/);
  });

  it('gives way where others need the room for answers that are not taken, and is not read on meanwhile', async () => {
    const asked: string[] = [];
    const body = 'x'.repeat(20_000_000);
    const bodies = new BodyBudget(50_000_000);
    const { listener } = await open(
      {},
      ({ path }) => {
        asked.push(path);
        return { status: 200, headers: {}, body };
      },
      bodies,
    );
    for (const path of ['a', 'b', 'c']) {
      dial(listener.port)
        .socket.pause()
        .write(get(path) + get('behind'));
      await until(() => asked.includes(path));
    }
    expect(asked).toEqual(['a', 'b', 'c']);
    expect(bodies.bytes).toBe(2 * body.length);
  });
});
