/* A proxy that records the responses to one command, and replays them with one request failing. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { ApiClient } from '@coffer/api-client';
import type { ApiRequest, RawAnswer } from '@coffer/api-client';
import { parseFlags } from './flags.ts';
import { clientSettings } from './http-flags.ts';

/** A response, or a connection that is closed without one. */
export type Reply = RawAnswer | 'hang-up';

export interface Exchange {
  /** The method and the path, without `/v1/` and the query. */
  readonly route: string;
  readonly reply: Reply;
}

export interface ReplayProxy {
  readonly url: string;
  /**
   * Passes the requests of `run` to the server.
   *
   * @param scripted bodies by route, for what that server cannot do or must not. `null` stands for a 204
   */
  record<T>(run: () => Promise<T>, scripted?: Readonly<Record<string, object | null>>): Promise<[T, Exchange[]]>;
  /**
   * Gives each request of `run` the first unused reply of its route. The server sees none of them.
   *
   * @param otherwise for requests without such a reply
   * @returns also the routes that were asked for
   */
  replay<T>(run: () => Promise<T>, exchanges: readonly Exchange[], otherwise: Reply): Promise<[T, string[]]>;
}

export const jsonReply = (status: number, body: object | null): RawAnswer => ({
  status,
  headers: { 'content-type': 'application/json' },
  body: Buffer.from(body ? JSON.stringify(body) : ''),
});

const methodOf = ({ method = '' }: IncomingMessage): ApiRequest['method'] =>
  (method === 'LINK' ? 'LIST' : method) as ApiRequest['method'];

async function forward(server: ApiClient, incoming: IncomingMessage, url: URL): Promise<RawAnswer> {
  const body = await buffer(incoming);
  const headers = Object.entries(incoming.headers).filter(([name]) => /^(x-|content-type)/.test(name));
  return server.sendRaw({
    method: methodOf(incoming),
    path: decodeURIComponent(url.pathname.replace('/v1/', '')),
    query: Object.fromEntries(url.searchParams),
    headers: Object.fromEntries(headers) as Record<string, string>,
    ...(body.length > 0 && { body: JSON.parse(body.toString()) as unknown }),
  });
}

/** Starts a proxy for this spec file, in front of the server at this address. */
export async function replayProxy(address: string): Promise<ReplayProxy> {
  const server = new ApiClient(clientSettings(parseFlags([], []).flags, { VAULT_ADDR: address }, undefined));
  let respond: (route: string, pass: () => Promise<Reply>) => Promise<Reply> | Reply = () => 'hang-up';
  const proxy = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    const url = new URL(request.url ?? '', address);
    const route = `${methodOf(request)} ${url.pathname.replace('/v1/', '')}`;
    void Promise.resolve(respond(route, () => forward(server, request, url))).then((reply) => {
      if (reply === 'hang-up') response.destroy();
      else response.writeHead(reply.status, reply.headers).end(reply.body);
    });
  }).listen(0, '127.0.0.1');
  // Node's parser rejects the method LIST, so it gets LINK instead.
  proxy.on('connection', (socket) =>
    socket.prependListener(
      'data',
      (chunk: Buffer) => chunk.toString('latin1', 0, 5) === 'LIST ' && chunk.write('LINK'),
    ),
  );
  await once(proxy, 'listening');
  afterAll(() => proxy.close().closeAllConnections());
  return {
    url: `http://127.0.0.1:${String((proxy.address() as AddressInfo).port)}`,
    async record(run, scripted = {}) {
      const exchanges: Exchange[] = [];
      respond = async (route, pass) => {
        const body = scripted[route];
        const reply = body === undefined ? await pass() : jsonReply(body ? 200 : 204, body);
        exchanges.push({ route, reply });
        return reply;
      };
      return [await run(), exchanges];
    },
    async replay(run, exchanges, otherwise) {
      const unused = [...exchanges];
      const routes: string[] = [];
      respond = (route) => {
        routes.push(route);
        const index = unused.findIndex((exchange) => exchange.route === route);
        return index < 0 ? otherwise : (unused.splice(index, 1)[0]?.reply ?? otherwise);
      };
      return [await run(), routes];
    },
  };
}
