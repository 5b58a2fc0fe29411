import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { jest } from '@jest/globals';
import type { Rendered } from '@coffer/core-pipeline';
import type { Pipeline } from '@coffer/core-pipeline';
import type { Namespaces } from '@coffer/core-api';
import { silentLog, systemClock, systemRandom } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { Request } from '@coffer/sdk';
import { WebSocket } from 'ws';
import { GatewayLimits } from '../limits/gateway-limits.ts';
import { Listener } from '../listener/listener.ts';
import { BASE, opened } from '../listener/open-listener.fixture.ts';
import { RequestHandler } from '../request-handler.ts';

/** Without a key. */
const ASKING = 'GET /v1/x HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n';
const JSON_TYPE = { 'content-type': 'application/json' };

/** Messages that a test gives, until it ends them or their reader goes away. */
function messagesOf(...first: readonly string[]) {
  const waiting = [...first];
  let news = Promise.withResolvers<void>();
  const closed = Promise.withResolvers<void>();
  let isOver = false;
  async function* read(): AsyncGenerator<Uint8Array> {
    for (;;) {
      while (waiting.length > 0) yield Buffer.from(waiting.shift() ?? '');
      if (isOver) return;
      await news.promise;
      news = Promise.withResolvers();
    }
  }
  const pieces = read();
  const end = (): void => {
    isOver = true;
    news.resolve();
  };
  const body: AsyncIterable<Uint8Array> = {
    [Symbol.asyncIterator]: () => ({
      next: () => pieces.next(),
      return: () => {
        end();
        closed.resolve();
        return Promise.resolve({ done: true, value: undefined });
      },
    }),
  };
  return { body, end, closed: closed.promise };
}

async function serve(handle: (request: Request) => MaybePromise<Rendered>, limits?: GatewayLimits) {
  const pipeline = {
    handle,
    isKnown: () => Promise.resolve(true),
    saltedIdAtOnce: () => undefined,
  };
  const namespaces = { resolve: (_: string, path: string) => ({ namespace: { id: 'root', path: '' }, path }) };
  const handler = new RequestHandler(
    {
      pipeline: pipeline as unknown as Pipeline,
      namespaces: namespaces as Namespaces,
      clock: systemClock,
      random: systemRandom,
      log: silentLog,
    },
    { bodyBytesMax: 100, bodyTimeoutMs: 0, requestDurationMsMax: 90_000 },
  );
  const listener = new Listener(handler, (_, response) => response.end(), BASE, limits);
  await listener.open();
  opened.push(listener);
  return listener;
}

const socketAt = ({ port }: Pick<Listener, 'port'>): WebSocket =>
  new WebSocket(`ws://127.0.0.1:${String(port)}/v1/sys/events`, { headers: { 'x-vault-token': 't' } });

const next = (socket: WebSocket): Promise<{ readonly text: string; readonly isBinary: boolean }> =>
  new Promise((resolve) => {
    socket.once('message', (data: Buffer, isBinary) => resolve({ text: data.toString(), isBinary }));
  });
const closing = (socket: WebSocket): Promise<number> => new Promise((resolve) => socket.once('close', resolve));

describe('a WebSocket', () => {
  it('gets each piece of the answer as a message', async () => {
    const { body, end } = messagesOf('one');
    const listener = await serve(() => ({ status: 101, headers: JSON_TYPE, body }));
    const socket = socketAt(listener);
    expect(await next(socket)).toEqual({ text: 'one', isBinary: false });
    end();
    expect(await closing(socket)).toBe(1005);
  });

  it.each([true, false])('stays only if it answers the very ping (does: %s)', async (autoPong) => {
    const { body } = messagesOf('one');
    const { port } = await serve(() => ({ status: 101, headers: JSON_TYPE, body }));
    const timers = jest.spyOn(globalThis, 'setInterval');
    const socket = new WebSocket(`ws://127.0.0.1:${String(port)}/v1/sys/events`, { autoPong });
    await next(socket);
    const [look] = timers.mock.calls.find(([, ms]) => ms === 30_000) as [() => void, number];
    timers.mockRestore();
    look();
    await once(socket, 'ping');
    socket.pong('unasked');
    socket.ping();
    await once(socket, 'pong');
    look();
    const what = await Promise.race(['ping', 'close'].map((event) => once(socket, event).then(() => event)));
    expect(what).toBe(autoPong ? 'ping' : 'close');
    socket.terminate();
  });

  it.each([
    ['stays while it waits for a message', false],
    ['gives way when its client does not close it', true],
  ])('on a full node %s', async (_, isOver) => {
    const all = Array.from({ length: 4 }, () => messagesOf('one'));
    const bodies = all.map(({ body }) => body);
    const listener = await serve(() => ({ status: 101, headers: JSON_TYPE, body: bodies.pop() }), new GatewayLimits(4));
    const sockets = all.map(() => socketAt(listener));
    await Promise.all(sockets.map(next));
    for (const socket of sockets) socket.pause();
    if (isOver) all[0]?.end();
    const newcomer = connect(listener.port, '127.0.0.1').on('error', () => undefined);
    const heard = new Promise((resolve) => newcomer.on('data', () => resolve(true)).on('close', () => resolve(false)));
    newcomer.write('GET /page HTTP/1.1\r\nHost: a\r\n\r\n');
    expect(await heard).toBe(isOver);
    for (const socket of sockets) socket.terminate();
  });

  it.each(['send', 'pong'] as const)('ends where its client does not stop to %s', async (what) => {
    const { body, closed } = messagesOf('one');
    const socket = socketAt(await serve(() => ({ status: 101, headers: JSON_TYPE, body })));
    await next(socket);
    for (let count = 0; count < 400; count++) socket[what]('');
    await closed;
  });

  it('is counted with its head for as long as it lasts, and outlasts what strangers hold', async () => {
    const [{ body }, limits] = [messagesOf('one'), new GatewayLimits()];
    const { port } = await serve(() => ({ status: 101, headers: JSON_TYPE, body }), limits);
    const socket = new WebSocket(`ws://127.0.0.1:${String(port)}/v1/sys/events?a=${'b'.repeat(10_000)}`, {
      headers: { 'x-vault-token': 't' },
    });
    await next(socket);
    expect(limits.bodies.bytes).toBeGreaterThan(40_000);
    const stranger = { remoteAddress: '127.0.0.1', destroy: () => undefined } as unknown as Socket;
    for (let count = 0; count < 10; count++) limits.bodies.backlog(stranger).resize(64 << 20);
    socket.ping();
    await once(socket, 'pong');
    socket.terminate();
  });

  it('gets bytes where the answer is no text', async () => {
    const { body } = messagesOf('one');
    const socket = socketAt(await serve(() => ({ status: 101, headers: { 'content-type': 'x/y' }, body })));
    expect(await next(socket)).toEqual({ text: 'one', isBinary: true });
    socket.terminate();
  });

  it('lets go of its messages when the client goes away', async () => {
    const { body, closed } = messagesOf('one');
    const socket = socketAt(await serve(() => ({ status: 101, headers: JSON_TYPE, body })));
    await next(socket);
    socket.terminate();
    await closed;
  });

  it('is refused by an answer like others, which ends the connection', async () => {
    const seen: Request[] = [];
    const listener = await serve((request) => {
      seen.push(request);
      return { status: 403, headers: JSON_TYPE, body: '{"errors":["permission denied"]}' };
    });
    const heard = await new Promise<string>((resolve) => {
      let text = '';
      const socket = connect(listener.port, '127.0.0.1');
      socket.on('data', (piece) => (text += piece.toString()));
      socket.on('close', () => resolve(text));
      socket.write(ASKING);
    });
    expect(heard).toMatch(/^HTTP\/1.1 403 Forbidden\r\n[^]*Connection: close\r\n[^]*"permission denied"/);
    // The active node could not answer through this one.
    expect(seen[0]?.noForwarding).toBe(true);
  });

  it('without a key is refused, and lets go of its messages', async () => {
    const { body, closed } = messagesOf();
    const { port } = await serve(() => ({ status: 101, headers: JSON_TYPE, body }));
    const socket = connect(port, '127.0.0.1');
    socket.write(ASKING);
    const answer = await new Promise<string>((resolve) => socket.once('data', (piece) => resolve(piece.toString())));
    expect(answer).toMatch(/^HTTP\/1.1 400 /);
    await closed;
  });

  it('may be given up before it is answered', async () => {
    const answer = Promise.withResolvers<Rendered>();
    const asked = Promise.withResolvers<void>();
    const listener = await serve(() => {
      asked.resolve();
      return answer.promise;
    });
    const socket = connect(listener.port, '127.0.0.1');
    socket.write(ASKING);
    await asked.promise;
    socket.resetAndDestroy();
    // Until the connection is gone here, too.
    await listener.sendAway(60_000);
    const { body, closed } = messagesOf('one');
    answer.resolve({ status: 101, headers: JSON_TYPE, body });
    await closed;
  });

  it('is sent away before the listener closes', async () => {
    const { body } = messagesOf('one');
    const listener = await serve(() => ({ status: 101, headers: JSON_TYPE, body }));
    const socket = socketAt(listener);
    await next(socket);
    const closed = closing(socket);
    await listener.sendAway(60_000);
    expect(await closed).toBe(1001);
  });
});
