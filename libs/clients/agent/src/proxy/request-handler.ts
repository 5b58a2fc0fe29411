import type { IncomingMessage, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { ConnectionError } from '@coffer/api-client';
import { collapseRepeatedHeaders, jsonObjectIn } from '@coffer/kernel';
import type { AgentConfig, AgentListenerConfig } from '../config/agent-config.ts';
import { answerMetrics } from '../telemetry/answer-metrics.ts';
import type { AgentWorld } from '../world.ts';
import { belowNamespace } from './configured-namespace.ts';
import { forward, withoutConnection } from './forward.ts';
import type { Forwarded, ServerAnswer } from './forward.ts';
import { showsToken, withoutToken } from './hide-token.ts';
import { evictRevoked } from './revocations.ts';
import type { CachedAnswer, Eviction, LeaseCache } from './lease-cache.ts';
import type { BodyRoom } from './body-room.ts';
import { Refusal } from './refusal.ts';
import { refuseForeignHost } from './refuse-foreign-host.ts';
import { methodOf } from './rename-methods.ts';
import type { StaticCache } from './static-cache.ts';

const EVICTIONS: readonly string[] = ['all', 'lease', 'request_path', 'token', 'token_accessor'];

/** What the handler has of the agent. */
export interface ProxySite {
  readonly config: Pick<AgentConfig, 'useToken' | 'proxyRetriesMax'>;
  readonly world: AgentWorld;
  readonly cache: LeaseCache | undefined;
  readonly staticCache?: StaticCache | undefined;
  /** Is put before the namespace of each request. */
  readonly namespace?: string | undefined;
  readonly bodies: BodyRoom;
  /** '' before the first login. */
  readonly ownToken: () => string;
  /** The server refused the token of the agent. */
  readonly refused: (token: string) => void;
  readonly quit: () => void;
}

/** Answers requests of programs beside the agent: by the server, or from the cache. */
export function requestHandler(
  listener: AgentListenerConfig,
  site: ProxySite,
): (request: IncomingMessage, response: ServerResponse) => void {
  return (request, response) => {
    answer(request, response, listener, site).catch((error: unknown) => {
      if (response.headersSent || response.destroyed) {
        response.destroy();
        return;
      }
      const status = error instanceof Refusal ? error.status : error instanceof ConnectionError ? 502 : 500;
      if (status >= 500) site.world.metrics.count('agent.proxy.error');
      if (status === 500) site.world.log.error('a request failed', { error });
      const text = status === 500 ? 'internal error' : (error as Error).message;
      if (status === 503) response.setHeader('Retry-After', '1');
      sendJson(response, status, { errors: [text] });
    });
  };
}

function sendJson(response: ServerResponse, status: number, body: unknown): void {
  response.writeHead(status, { 'Content-Type': 'application/json', 'Cache-Control': 'no-store' });
  response.end(`${JSON.stringify(body)}\n`);
}

async function answer(
  request: IncomingMessage,
  response: ServerResponse,
  listener: AgentListenerConfig,
  site: ProxySite,
): Promise<void> {
  collapseRepeatedHeaders(request);
  const { headers } = request;
  const method = methodOf(request);
  const url = asSent(request.url ?? '/');
  refuseForeignHost(request, listener.address);
  const own = /^\/(?:agent|proxy)\/v1\/([\w-]+)$/.exec(url.split('?')[0] ?? '')?.[1];
  // Collectors send no header of Vault's, and the figures hold no secret.
  if (own === 'metrics') return answerMetrics(request, response, site.world);
  if (listener.asksForHeader && headers['x-vault-request'] !== 'true')
    throw new Refusal(412, "missing 'X-Vault-Request' header");
  // Nothing is read, or done, for what the listener does not serve.
  if (listener.servesMetricsOnly) throw new Refusal(404, 'this listener serves only /agent/v1/metrics');
  if (own === 'cache-clear')
    return site.bodies.use(async (read) => clearCache(method, await read(request), response, site));
  if (own !== undefined) return ownPath(own, method, response, listener, site);
  await site.bodies.use(async (read) =>
    proxied({ method, url, headers, body: await read(request) }, response, site, read),
  );
}

/** The path and query as the server will get them, without `./` or `#`: the agent has to judge the same. */
function asSent(url: string): string {
  if (!url.startsWith('/'))
    throw new Refusal(400, 'expected a request path, not an absolute URL: this is not a forward proxy');
  const { pathname, search } = new URL(`http://localhost${url}`);
  return pathname + search;
}

function ownPath(
  name: string,
  method: string,
  response: ServerResponse,
  listener: AgentListenerConfig,
  site: ProxySite,
): void {
  if (name === 'quit' && method === 'POST' && listener.mayQuit) {
    response.writeHead(200).end();
    return site.quit();
  }
  throw new Refusal(404, 'unsupported path');
}

const cachesOf = ({ cache, staticCache }: ProxySite): readonly (LeaseCache | StaticCache)[] =>
  [cache, staticCache].filter((one) => one !== undefined);

function clearCache(method: string, body: Buffer, response: ServerResponse, site: ProxySite): void {
  if (method !== 'POST' && method !== 'PUT') throw new Refusal(405, 'expected POST');
  const { type, value } = clearRequest(body);
  if (!EVICTIONS.includes(type)) throw new Refusal(400, `type: expected one of ${EVICTIONS.join(', ')}`);
  if (value === '' && type !== 'all') throw new Refusal(400, 'value: required to select the cache entries to evict');
  for (const cache of cachesOf(site)) cache.evict(type as Eviction, value);
  response.writeHead(200).end();
}

function clearRequest(body: Buffer): { readonly type: string; readonly value: string } {
  const sent = jsonObjectIn(body.toString('utf8'));
  const [type, value] = [sent?.type ?? '', sent?.value ?? ''];
  if (!sent || typeof type !== 'string' || typeof value !== 'string')
    throw new Refusal(400, 'expected JSON with the string fields type and value');
  return { type, value };
}

const bearerOf = ({ authorization = '' }: Forwarded['headers']): string | undefined =>
  /^bearer (.+)$/i.exec(authorization)?.[1];

/** Programs that have no token, or a token that does not count, ask with that of the agent. */
function tokenOf({ headers }: Forwarded, { config, ownToken }: ProxySite): string {
  const given = String(headers['x-vault-token'] ?? bearerOf(headers) ?? '');
  return config.useToken === 'force' || (config.useToken === 'yes' && given === '') ? ownToken() : given;
}

type ReadBody = (message: IncomingMessage) => Promise<Buffer>;

async function proxied(request: Forwarded, response: ServerResponse, site: ProxySite, read: ReadBody): Promise<void> {
  const token = tokenOf(request, site);
  const sent = withToken(belowNamespace(request, site.namespace ?? ''), token);
  const ask = (): Promise<CachedAnswer | ServerAnswer> => answerTo(sent, token, site, read);
  const { status, headers, body } = await (site.cache ? site.cache.afterEqual(sent, token, ask) : ask());
  const { metrics } = site.world;
  metrics.count(status < 400 ? 'agent.proxy.success' : 'agent.proxy.client_error');
  const isCaching = cachesOf(site).length > 0;
  if (isCaching && status < 400) metrics.count(headers['x-cache'] === 'HIT' ? 'agent.cache.hit' : 'agent.cache.miss');
  response.writeHead(status, { ...(isCaching ? { 'x-cache': 'MISS' } : {}), ...withoutConnection(headers) });
  if (Buffer.isBuffer(body)) {
    response.end(body);
    return;
  }
  // Sends the head now. `flushHeaders` would encode its bytes as UTF-8 again, such as those of a namespace's name.
  response.write(Buffer.alloc(0));
  await pipeline(body, response);
}

/** Other kinds of authorization go on: Kerberos, and the clients of OpenID Connect. */
function withToken(request: Forwarded, token: string): Forwarded {
  const ofToken = bearerOf(request.headers) === undefined ? [] : ['authorization'];
  const headers = withoutConnection(request.headers, 'x-vault-token', ...ofToken);
  return { ...request, headers: { ...headers, ...(token === '' ? {} : { 'x-vault-token': token }) } };
}

/** From the cache, or from the server: whole where the agent has to read it. */
async function answerTo(
  request: Forwarded,
  token: string,
  site: ProxySite,
  read: ReadBody,
): Promise<CachedAnswer | ServerAnswer> {
  const { cache, staticCache } = site;
  const known = cache?.find(request, token) ?? staticCache?.find(request, token);
  if (known)
    return { ...known.answer, headers: { ...known.answer.headers, 'x-cache': 'HIT', age: String(known.ageSeconds) } };
  const ask = (): Promise<CachedAnswer | ServerAnswer> => fromServer(request, token, site, read);
  return staticCache ? staticCache.around(request, token, ask) : ask();
}

async function fromServer(
  request: Forwarded,
  token: string,
  site: ProxySite,
  read: ReadBody,
): Promise<CachedAnswer | ServerAnswer> {
  const caches = cachesOf(site);
  const isOwn = token !== '' && token === site.ownToken();
  const hides = isOwn && site.config.useToken !== 'no' && showsToken(request.url);
  if (hides && request.headers['x-vault-wrap-ttl'])
    throw new Refusal(
      400,
      'X-Vault-Wrap-TTL: not allowed here, because the wrapped response would contain the auto-auth token',
    );
  const found = await forward(site.world, request, site.config.proxyRetriesMax);
  if (found.status === 403 && isOwn) site.refused(token);
  if (!(caches.length > 0 || hides) || !isKept(found)) return found;
  const whole: CachedAnswer = { status: found.status, headers: found.headers, body: await read(found.body) };
  site.cache?.keep(request, token, site.ownToken(), whole);
  if (found.status < 300) for (const cache of caches) evictRevoked(request, token, cache);
  return hides ? withoutToken(whole, token) : whole;
}

/** Snapshots, the log and other streams are passed on as they come. */
const isKept = ({ status, headers }: ServerAnswer): boolean =>
  status === 204 || /^application\/json/.test(headers['content-type'] ?? '');
