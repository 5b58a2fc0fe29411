import { createServer } from 'node:http';
import type { IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { ClientSettings } from '@coffer/api-client';
import { silentLog, systemRandom } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { systemClock } from '@coffer/kernel';
import { WebSocketServer } from 'ws';
import type { WebSocket } from 'ws';
import { AgentMetrics } from './telemetry/agent-metrics.ts';
import type { AgentWorld } from './world.ts';

export interface Seen {
  readonly request: string;
  readonly token: string;
  readonly body: string;
  readonly headers: IncomingHttpHeaders;
}

type Answer = (seen: Seen) => {
  readonly status?: number;
  readonly body?: unknown;
  /** Text in the place of a body, after which the answer goes on for ever. */
  readonly stream?: string;
};

/** A server that answers as a test says, over a real port, and tells what it was asked. */
export class TestServer {
  readonly #server;
  readonly seen: Seen[] = [];
  /** Those that have subscribed to events. */
  readonly subscribers: WebSocket[] = [];
  answer: Answer = () => ({ status: 404, body: { errors: [] } });

  constructor() {
    this.#server = createServer((request, response) => {
      void (async () => {
        const chunks: Buffer[] = [];
        for await (const chunk of request) chunks.push(chunk as Buffer);
        const seen = {
          request: `${request.method ?? ''} ${request.url ?? ''}`,
          token: String(request.headers['x-vault-token'] ?? ''),
          body: Buffer.concat(chunks).toString('utf8'),
          headers: request.headers,
        };
        this.seen.push(seen);
        const { status = 200, body, stream } = this.answer(seen);
        if (stream !== undefined) {
          response.writeHead(status, { 'content-type': 'text/plain' }).write(stream);
          return;
        }
        response.writeHead(status, { 'content-type': 'application/json', connection: 'close' });
        response.end(body === undefined ? '' : JSON.stringify(body));
      })();
    });
    new WebSocketServer({ server: this.#server }).on('connection', (socket) => this.subscribers.push(socket));
  }

  async open(): Promise<void> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', () => resolve()));
  }

  async close(): Promise<void> {
    for (const socket of this.subscribers) socket.terminate();
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  /** The world of an agent beside this server. */
  world(clock: Clock = systemClock): AgentWorld {
    const { port } = this.#server.address() as AddressInfo;
    const settings: ClientSettings = {
      address: `http://127.0.0.1:${String(port)}`,
      skipVerify: false,
      timeoutMs: 60_000,
      retriesMax: 0,
    };
    return {
      settings,
      loginMethod: (type) =>
        Promise.resolve({
          defaultPath: type,
          login: ({ path, config, send }) => send({ method: 'PUT', path: `auth/${path}/login`, body: config }),
        }),
      log: silentLog,
      print: () => undefined,
      metrics: new AgentMetrics('agent', undefined, clock),
      clock,
      random: systemRandom,
      env: { FOO: 'bar', PATH: process.env.PATH },
    };
  }
}
