import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { jest } from '@jest/globals';
import { silentLog, systemClock, systemRandom } from '@coffer/kernel';
import type { Namespaces } from '@coffer/core-api';
import type { Pipeline, Rendered } from '@coffer/core-pipeline';
import type { Request } from '@coffer/sdk';
import { GatewayLimits } from './limits/gateway-limits.ts';
import { Listener } from './listener/listener.ts';
import { BASE, opened } from './listener/open-listener.fixture.ts';
import { RequestHandler } from './request-handler.ts';

const get = (path: string): string => `GET /v1/${path} HTTP/1.1\r\nHost: x\r\n\r\n`;

/** A listener before a pipeline that answers with the path, and gives a token at `login`. */
async function open() {
  const limits = new GatewayLimits();
  const served: string[] = [];
  const handle = ({ path }: Request): Rendered => {
    served.push(path);
    return { status: 200, headers: {}, body: `<${path}>`, ...(path === 'login' ? { givesToken: true } : {}) };
  };
  const pipeline = { handle } as unknown as Pipeline;
  const namespaces: Namespaces = { resolve: (_, path) => ({ namespace: { id: 'root', path: '' }, path }) };
  const handler = new RequestHandler(
    { pipeline, namespaces, clock: systemClock, random: systemRandom, log: silentLog },
    { bodyBytesMax: 100, bodyTimeoutMs: 0, requestDurationMsMax: 90_000 },
  );
  const listener = new Listener(handler, () => undefined, BASE, limits);
  await listener.open();
  opened.push(listener);
  return { limits, served, socket: connect({ port: listener.port, host: '127.0.0.1' }) };
}

async function ask(socket: Socket, path: string): Promise<void> {
  socket.write(get(path));
  await once(socket, 'data');
}

describe('requests', () => {
  it('join batches once their client was given a token, and not before', async () => {
    const { limits, socket } = await open();
    const join = jest.spyOn(limits.batches, 'join');
    for (const path of ['health', 'login']) await ask(socket, path);
    expect(join).not.toHaveBeenCalled();
    await ask(socket, 'secret');
    expect(join).toHaveBeenCalledTimes(1);
    socket.destroy();
  });

  it('are not begun where their client left while they waited for a batch', async () => {
    const { limits, served, socket } = await open();
    await ask(socket, 'login');
    const joined = Promise.withResolvers<() => void>();
    jest.spyOn(limits.batches, 'join').mockImplementation((_, begin) => joined.resolve(begin));
    socket.write(get('secret'));
    const begin = await joined.promise;
    socket.resetAndDestroy();
    await opened.pop()?.close(10_000);
    begin();
    expect(served).toEqual(['login']);
  });

  it('that need no wait get responses where their client half-closes behind them', async () => {
    const { socket } = await open();
    await ask(socket, 'login');
    let heard = '';
    socket.on('data', (chunk: Buffer) => (heard += chunk.toString()));
    socket.end(get('a') + get('b') + get('c'));
    await once(socket, 'close');
    expect(heard.match(/<\w+>/g)).toEqual(['<a>', '<b>', '<c>']);
  });
});
