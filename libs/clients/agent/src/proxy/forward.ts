import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { ConnectionError, openRequest } from '@coffer/api-client';
import type { ClientSettings } from '@coffer/api-client';
import { sleep } from '@coffer/kernel';
import type { AgentWorld } from '../world.ts';

/** A request as it goes to the server. */
export interface Forwarded {
  readonly method: string;
  /** With its query: `/v1/kv/app?version=2`. Begins with a slash. */
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/**
 * What is asked for, as the server reads it: without `/v1/` and the query, decoded once, each slash once. A path that
 * cannot be decoded stays as it is: the server refuses it.
 */
export function pathOf(url: string): string {
  const [raw = ''] = url.split('?', 1);
  return decoded(raw)
    .replaceAll(/\/{2,}/g, '/')
    .replace(/^\/?(v1\/)?/, '');
}

function decoded(path: string): string {
  try {
    return decodeURIComponent(path);
  } catch {
    return path;
  }
}

export interface ServerAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: IncomingMessage;
}

/** Headers of one connection alone (RFC 9110, section 7.6.1). */
const OF_CONNECTION = new Set([
  'connection',
  'keep-alive',
  'proxy-authenticate',
  'proxy-authorization',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]);

/** @param others headers that are left out, too */
export const withoutConnection = (headers: IncomingHttpHeaders, ...others: readonly string[]): IncomingHttpHeaders =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !OF_CONNECTION.has(name) && !others.includes(name)));

/** Redirects to another node are followed so often. */
const REDIRECTS_MAX = 3;

const RETRY_MS = 1000;

const isTransient = (status: number): boolean => status === 412 || (status >= 500 && status !== 501);

/**
 * Sends a request to the server, and again where that is away or failed.
 *
 * @throws ConnectionError where the last attempt got no answer
 */
export async function forward(
  { settings, clock }: AgentWorld,
  request: Forwarded,
  retriesMax = 0,
): Promise<ServerAnswer> {
  for (let left = retriesMax; left > 0; left--) {
    try {
      const answer = await forwardOnce(settings, request);
      if (!isTransient(answer.status)) return answer;
      answer.body.resume();
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error;
    }
    await sleep(clock, RETRY_MS);
  }
  return forwardOnce(settings, request);
}

async function forwardOnce(settings: ClientSettings, request: Forwarded): Promise<ServerAnswer> {
  const sent = { ...withoutConnection(request.headers, 'host'), 'content-length': String(request.body.length) };
  const base = settings.address.startsWith('unix://') ? 'http://localhost' : settings.address;
  // Put behind the address as text: `//other.host/v1` would be another server, which would get the token.
  let url = new URL(new URL(base).origin + request.url);
  for (let hop = 0; ; hop++) {
    const body = await openRequest(settings, url, { method: request.method, headers: sent, body: request.body });
    const status = body.statusCode ?? 0;
    const { location } = body.headers;
    const isMoved = (status === 307 || status === 308) && location !== undefined && hop < REDIRECTS_MAX;
    const next = isMoved ? new URL(location, url) : undefined;
    if (!next || (url.protocol === 'https:' && next.protocol !== 'https:'))
      return { status, headers: body.headers, body };
    body.resume();
    url = next;
  }
}
