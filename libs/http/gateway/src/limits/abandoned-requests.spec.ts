import { once } from 'node:events';
import { Socket, connect } from 'node:net';
import type { Secret } from '@coffer/kernel';
import type { Rendered } from '@coffer/core-pipeline';
import { AbandonedRequests } from './abandoned-requests.ts';
import { BodyBudget } from './body-budget.ts';
import type { CorsRules } from '../response/cors.ts';
import { ask, closeServers, serve } from '../serving.fixture.ts';

/** One small request takes a little more than that, in bytes. */
const ONE = 32 * 1024;
const LIMITS = { callerBytes: 2 * ONE, allBytes: 5 * ONE };
/** Tokens are single letters, in either case. */
const TOKENS = { saltedIdAtOnce: (token: Secret<string>) => /^[a-z]$/.exec(token.reveal().toLowerCase())?.[0] };

const from = (address: string): Socket => Object.defineProperty(new Socket(), 'remoteAddress', { value: address });

type Asked = Parameters<AbandonedRequests['refusal']>[0];
const write = (token: string | undefined, more: Partial<Asked> = {}): Asked => ({
  method: 'PUT',
  target: '/v1/kv/a',
  bodyBytes: 0,
  socket: from('10.0.0.1'),
  ...more,
  headers: { ...(token && { 'x-vault-token': token }), ...more.headers },
});
const read = (token: string | undefined, more: Partial<Asked> = {}): Asked => write(token, { method: 'GET', ...more });

function world() {
  const requests = new AbandonedRequests(LIMITS);
  const work = Promise.withResolvers<undefined>();
  const abandon = async (...all: readonly Asked[]): Promise<void> => {
    for (const asked of all) void work.promise.then(requests.follow(asked, TOKENS));
    for (const { socket } of all) await once(socket.destroy(), 'close');
  };
  const refused = (asked: Asked): string | undefined =>
    requests.refusal(asked, TOKENS)?.message.replace(/^too many | are still.*/g, '');
  return { requests, work, abandon, refused };
}

describe('requests after their clients disconnected', () => {
  it('stop those of their token or address, and then all', async () => {
    const { abandon, refused } = world();
    await abandon(write('a'), write('a', { socket: from('10.0.0.2') }), write(undefined), write(undefined));
    const others = [write('b'), write(undefined, { socket: from('10.0.0.2') })];
    expect(others.map(refused)).toEqual([undefined, undefined]);
    expect(refused(write('a', { socket: from('10.0.0.3') }))).toBe('writes from this caller');
    expect(refused(write(undefined, { socket: from('::ffff:10.0.0.1') }))).toBe('writes from this caller');
    await abandon(write('c'));
    expect([...others, read('a')].map(refused)).toEqual(['writes on this node', 'writes on this node', undefined]);
  });

  it('stop no other caller, however many of one end at once', async () => {
    const { abandon, refused } = world();
    await abandon(...Array.from({ length: 20 }, () => write('a')));
    expect([write('a'), write('b')].map(refused)).toEqual(['writes from this caller', undefined]);
  });

  it('count for one caller, however its token is spelled or made up', async () => {
    const { abandon, refused } = world();
    await abandon(...['a', 'A', 'made', 'up', 'and', 'more'].map((token) => write(token)));
    const own = 'writes from this caller';
    expect(['a', 'invented', 'b'].map((token) => refused(write(token)))).toEqual([own, own, undefined]);
  });

  it('stop no plain probe of health', async () => {
    const { abandon, refused } = world();
    await abandon(...['a', 'b', 'c', 'd', 'e'].flatMap((token) => [read(token), write(token)]));
    const target = '/v1/sys/health';
    for (const probed of [target, `${target}?standbyok=true&sealedcode=204`, '/v1/sys/seal-status'])
      expect(refused(read(undefined, { target: probed }))).toBeUndefined();
    for (const mayWait of [
      read(undefined, { target: `${target}y` }),
      read(undefined, { target: `${target}?standbyok=true&help=1` }),
      read(undefined, { target, method: 'LIST' }),
      read('f', { target }),
      read(undefined, { target, headers: { origin: 'x' } }),
      read(undefined, { target, headers: { 'x-vault-namespace': 'x' } }),
      write(undefined, { target }),
    ])
      expect(refused(mayWait)).toContain('on this node');
  });

  it.each([{ bodyBytes: ONE / 4 }, { headers: { x: 'x'.repeat(ONE / 4) } }, { target: 'x'.repeat(ONE / 4) }])(
    'count by what they bring (%#)',
    async (more) => {
      const { abandon, refused } = world();
      await abandon(write('a', more));
      expect(refused(write('a'))).toBe('writes from this caller');
    },
  );

  it('count once, until their work ends', async () => {
    const { requests, work, abandon, refused } = world();
    const socket = new Socket().destroy();
    void work.promise.then(requests.follow(write('a', { socket }), TOKENS));
    await once(socket, 'close');
    expect(refused(write('a'))).toBeUndefined();
    void work.promise.then(requests.follow(write('a', { socket }), TOKENS));
    expect(refused(write('a'))).toBe('writes from this caller');
    await abandon(write('b'), write('c'), write('d'));
    work.resolve(undefined);
    await new Promise(setImmediate);
    expect(refused(write('a'))).toBeUndefined();
  });

  it('are not those whose clients wait, or go behind their answers', async () => {
    const { requests, work, refused } = world();
    const all = [write('a'), write('a'), write('a')];
    for (const asked of all) void work.promise.then(requests.follow(asked, TOKENS));
    expect(refused(write('a'))).toBeUndefined();
    work.resolve(undefined);
    await new Promise(setImmediate);
    for (const { socket } of all) await once(socket.destroy(), 'close');
    expect(refused(write('a'))).toBeUndefined();
  });
});

describe('a front', () => {
  afterEach(closeServers);
  const LONG = 'x'.repeat(ONE / 4);

  it.each([
    ['a read', 'GET', `X-Long: ${LONG}\r\n\r\n`],
    ['a write', 'PUT', `Content-Length: ${String(LONG.length)}\r\n\r\n${LONG}`],
    ['a request of a web page', 'GET', `Origin: ${LONG}\r\n\r\n`],
  ])('refuses the caller of %s that was given up, until its work is done', async (_, method, rest) => {
    const answer = Promise.withResolvers<Rendered>();
    let pages = 0;
    const judge = (): Promise<undefined> => answer.promise.then(() => undefined);
    const cors: CorsRules = { judge: () => (pages++, judge()) };
    const served = await serve({ bodyBytesMax: ONE }, cors, answer.promise, new BodyBudget(undefined, LIMITS));
    const client = connect(served.port, '127.0.0.1');
    client.write(`${method} /v1/raw/a HTTP/1.1\r\nHost: x\r\nX-Vault-Token: a\r\n${rest}`);
    while (served.seen.length + pages === 0) await new Promise(setImmediate);
    await once(client.end().resume(), 'close');
    const again = () => ask(served, method, '/v1/kv/a', { 'x-vault-token': 'a' });
    expect(await again()).toMatchObject({
      status: 503,
      headers: { 'retry-after': '1' },
      body: expect.stringContaining('after their clients disconnected') as string,
    });
    answer.resolve({ status: 204, headers: {}, body: undefined });
    expect((await again()).status).toBe(204);
  });
});
