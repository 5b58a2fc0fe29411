import { connect } from 'node:net';
import { finished } from 'node:stream';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Listener } from './listener.ts';
import type { ListenerOptions } from './listener-options.ts';
import type { RequestHandler } from '../request-handler.ts';
import type { Serve } from '../limits/connection-gate.ts';
import type { GatewayLimits } from '../limits/gateway-limits.ts';

export const BASE = { host: '127.0.0.1', port: 0, headerTimeoutMs: 10_000, writeTimeoutMs: 0, idleTimeoutMs: 10_000 };

export const GET = 'GET /v1/x HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n';

/** Those of the test that runs; the last one may be taken out and closed by the test itself. */
export const opened: Listener[] = [];

afterEach(() => Promise.all(opened.splice(0).map((listener) => listener.close(0))));

/** Answers with the method, as the gateway sees it, and the address. */
export const tell = (message: IncomingMessage, response: ServerResponse): void => {
  message.resume();
  finished(message, () =>
    response.end(
      `${String(message.method)} ${String(message.socket.remoteAddress)} ${String(message.socket.remotePort)};`,
    ),
  );
};

export async function open(
  options: Partial<ListenerOptions> = {},
  handle = tell,
  fallback: Serve = (_, response) => response.end('fallback'),
  limits?: GatewayLimits,
): Promise<number> {
  const listener = new Listener(
    { handle } as unknown as RequestHandler,
    fallback,
    {
      ...BASE,
      ...options,
    },
    limits,
  );
  await listener.open();
  opened.push(listener);
  return listener.port;
}

/** Sends the pieces one by one, and collects all until the connection ends. */
export function talk(port: number, pieces: readonly (string | Buffer)[]): Promise<string> {
  return new Promise((resolve) => {
    let heard = '';
    const socket = connect({ port, host: '127.0.0.1', noDelay: true });
    socket.on('data', (chunk: Buffer) => (heard += chunk.toString('latin1')));
    socket.on('error', () => undefined);
    socket.on('close', () => resolve(heard));
    void (async () => {
      for (const piece of pieces) {
        socket.write(piece);
        await new Promise((next) => setTimeout(next, 2));
      }
    })();
  });
}
