import { Agent, createServer, request as httpRequest } from 'node:http';
import type { IncomingHttpHeaders, Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { silentLog, systemClock, systemRandom } from '@coffer/kernel';
import type { MaybePromise, Secret } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import type { Namespaces } from '@coffer/core-api';
import type { Pipeline, Rendered } from '@coffer/core-pipeline';
import type { BodyBudget } from './limits/body-budget.ts';
import type { CorsRules } from './response/cors.ts';
import { RequestHandler } from './request-handler.ts';
import type { HandlerOptions } from './request-handler.ts';
import type { Client } from './limits/connection-gate.ts';

const namespaces = {
  resolve: (header: string, path: string) => ({
    namespace: { id: header === 'gone' ? '' : 'root', path: header },
    path,
  }),
} satisfies Namespaces;

let servers: Server[] = [];
/** For `afterEach`. */
export function closeServers(): void {
  for (const server of servers) server.close().closeAllConnections();
  servers = [];
}

/** A server in front of a pipeline that notes what it gets. */
export interface Served {
  readonly port: number;
  readonly seen: Request[];
  /** From now on the node is sealed. */
  seal(): void;
}

export async function serve(
  options: Partial<HandlerOptions> = {},
  cors?: CorsRules,
  answer: MaybePromise<Rendered> = {
    status: 200,
    headers: { 'content-type': 'application/json' },
    body: '{"ok":true}\n',
  },
  bodies?: BodyBudget,
  isKnown: (token: Secret<string>) => Promise<boolean> = () => Promise.resolve(true),
  clientOf: (path: string) => Client | undefined = () => undefined,
): Promise<Served> {
  const seen: Request[] = [];
  let sealed = false;
  const pipeline = {
    bodyForm: (_: unknown, path: string) => (path.startsWith('raw/') ? 'raw' : 'parsed'),
    get sealed() {
      return sealed;
    },
    isKnown,
    saltedIdAtOnce: () => undefined,
    openBodyBytesMax: ({ path }: { path: string }) => Promise.resolve(path === 'login' ? 100_000 : undefined),
    preauthorize: async ({ token }: { token: Secret<string> }) => {
      if (!(await isKnown(token))) throw new RequestError('invalid-token');
    },
    handle: (request: Request) => {
      seen.push(request);
      return answer;
    },
  } as unknown as Pipeline;
  const handler = new RequestHandler(
    {
      pipeline,
      namespaces,
      clock: systemClock,
      random: systemRandom,
      log: silentLog,
      ...(cors ? { cors } : {}),
      ...(bodies ? { bodies } : {}),
    },
    { bodyBytesMax: 100, bodyTimeoutMs: 0, requestDurationMsMax: 90_000, ...options },
  );
  // As a listener's own.
  const server = createServer({ optimizeEmptyRequests: true }, (message, response) =>
    handler.handle(message, response, clientOf(message.url ?? '')),
  );
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return { port: (server.address() as AddressInfo).port, seen, seal: () => (sealed = true) };
}

export interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

const agent = new Agent({ keepAlive: false });

/** One request on a connection of its own. */
export function ask(
  { port }: Served,
  method: string,
  path: string,
  headers: Readonly<Record<string, string>> = {},
  body?: string | Uint8Array,
): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const sent = httpRequest({ port, host: '127.0.0.1', method, path, headers, agent }, (message) => {
      let heard = '';
      message.on('data', (chunk: Buffer) => (heard += chunk.toString()));
      message.on('end', () => resolve({ status: message.statusCode ?? 0, headers: message.headers, body: heard }));
    });
    sent.on('error', reject);
    sent.end(body);
  });
}
