import { once } from 'node:events';
import { Socket, connect } from 'node:net';
import { Secret } from '@coffer/kernel';
import type { Rendered } from '@coffer/core-pipeline';
import { AbandonedWrites } from './abandoned-writes.ts';
import { BodyBudget } from './body-budget.ts';
import { ask, closeServers, serve } from './serving.fixture.ts';

/** One small write takes a little more than that, in bytes. */
const ONE = 32 * 1024;
const LIMITS = { callerBytes: 2 * ONE, addressBytes: 4 * ONE, allBytes: 6 * ONE };

const writeOf = (token: string | undefined, remoteAddress = '10.0.0.1', more = {}) => ({
  token: token === undefined ? undefined : new Secret(token),
  path: 'kv/a',
  headers: {},
  rawBody: undefined,
  connection: { remoteAddress, remotePort: 1 },
  ...more,
});
type Write = ReturnType<typeof writeOf>;

function world() {
  const writes = new AbandonedWrites(LIMITS);
  const work = Promise.withResolvers<undefined>();
  const begin = (write: Write, socket = new Socket()): Socket => {
    void writes.within(write, socket, () => work.promise);
    return socket;
  };
  const abandon = async (...all: readonly Write[]): Promise<void> => {
    for (const write of all) await once(begin(write).destroy(), 'close');
  };
  const attempt = (write: Write) => (): unknown => writes.within(write, new Socket(), () => 'done');
  return { writes, work, begin, abandon, attempt };
}

describe('writes whose clients have hung up', () => {
  it('stop those of their token, then of their address, then all', async () => {
    const { abandon, attempt } = world();
    await abandon(writeOf('a'), writeOf('a', '10.0.0.2'));
    expect(attempt(writeOf('a', '10.0.0.3'))).toThrow('with this token');
    await abandon(writeOf(undefined), writeOf(undefined));
    expect(attempt(writeOf(undefined))).toThrow('without a token');
    expect(attempt(writeOf(undefined, '10.0.0.2'))()).toBe('done');
    await abandon(writeOf('b'));
    expect(attempt(writeOf('c', '::ffff:10.0.0.1'))).toThrow('from this address');
    await abandon(writeOf('c', '10.0.0.2'));
    expect(attempt(writeOf('d', '10.0.0.3'))).toThrow('on this node');
  });

  it.each([
    { rawBody: new Uint8Array(ONE / 4) },
    { headers: { x: 'x'.repeat(ONE / 4) } },
    { path: 'x'.repeat(ONE / 4) },
  ])('count by what they bring (%#)', async (more) => {
    const { abandon, attempt } = world();
    await abandon(writeOf('a', undefined, more));
    expect(attempt(writeOf('a'))).toThrow('with this token');
  });

  it.each(['resolve', 'reject'] as const)('count once, until their work ends by %s', async (end) => {
    const { work, begin, attempt } = world();
    const socket = begin(writeOf('a'), new Socket().destroy());
    await once(socket, 'close');
    expect(attempt(writeOf('a'))()).toBe('done');
    begin(writeOf('a'), socket);
    expect(attempt(writeOf('a'))).toThrow('with this token');
    work[end](undefined);
    await new Promise(setImmediate);
    expect(attempt(writeOf('a'))()).toBe('done');
  });

  it('are not those whose clients wait, or go behind their answers', async () => {
    const { work, begin, attempt } = world();
    const sockets = [1, 2, 3].map(() => begin(writeOf('a')));
    work.resolve(undefined);
    await new Promise(setImmediate);
    for (const socket of sockets) await once(socket.destroy(), 'close');
    expect(attempt(writeOf('a'))()).toBe('done');
  });
});

describe('a front with too many of them', () => {
  afterEach(closeServers);

  it('refuses writes of their token with 503, and serves its reads', async () => {
    const answer = Promise.withResolvers<Rendered>();
    const served = await serve({}, undefined, answer.promise, new BodyBudget(undefined, LIMITS));
    const untilSeen = async (count: number): Promise<void> => {
      while (served.seen.length < count) await new Promise(setImmediate);
    };
    for (const count of [1, 2]) {
      const client = connect(served.port, '127.0.0.1');
      client.write('DELETE /v1/kv/a HTTP/1.1\r\nHost: x\r\nX-Vault-Token: a\r\n\r\n');
      await untilSeen(count);
      client.destroy();
      await Promise.all(served.seen.slice(-1).map(({ signal }) => once(signal, 'abort')));
    }
    const headers = { 'x-vault-token': 'a' };
    expect(await ask(served, 'PUT', '/v1/kv/a', headers, '{}')).toMatchObject({
      status: 503,
      headers: { 'retry-after': '1' },
      body: expect.stringContaining('whose clients have hung up') as string,
    });
    const read = ask(served, 'GET', '/v1/kv/a', headers);
    await untilSeen(3);
    answer.resolve({ status: 204, headers: {}, body: undefined });
    expect([(await read).status, served.seen.at(-1)?.operation]).toEqual([204, 'read']);
  });
});
