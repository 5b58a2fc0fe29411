import type { Agent } from 'node:http';
import { isIP } from 'node:net';
import type { LookupFunction } from 'node:net';
import { parseUrl } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { DIRECT, ResponseTooLarge, boundedRequest, outboundAgent, tlsClientOptions } from '@coffer/outbound';
import type { HttpResponse } from '@coffer/outbound';
import type { JoinTarget } from '../cluster.ts';
import { JoinError } from './join-error.ts';
import { fieldsOf } from './join-wire.ts';

const TIMEOUT_MS = 10_000;
const RESPONSE_BYTES_MAX = 256 * 1024;
/** How much of an error text of the other side is repeated. */
const ERROR_TEXT_MAX = 300;

/**
 * Posts JSON to a path below `/v1/` of a node's HTTP API and returns `data` of the answer. A standby forwards to the
 * active node. Redirects are not followed: the address may come from a stranger, and would lead this node anywhere.
 *
 * @throws JoinError `unreachable`, `busy` (429), `wrong-key` or `stale` (403), `refused`, `malformed`; or the signal's
 * reason
 */
export function postToLeader(
  target: JoinTarget,
  path: string,
  body: Readonly<Record<string, unknown>>,
  means: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<unknown> {
  return ask(target, path, JSON.stringify(body), means);
}

/** As `postToLeader`, but reads. */
export function askNode(
  target: JoinTarget,
  path: string,
  means: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<unknown> {
  return ask(target, path, undefined, means);
}

/** @param body undefined to read */
async function ask(
  target: JoinTarget,
  path: string,
  body: string | undefined,
  means: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<unknown> {
  const { status, body: received } = await send(target, urlOf(target.leaderApiAddress, path), body, means);
  if (status >= 300 && status < 400)
    throw new JoinError('unreachable', 'the node responded with a redirect: use the address that it redirects to');
  return dataOf(status, received.toString());
}

function urlOf(apiAddress: string, path: string): URL {
  const base = parseUrl(apiAddress);
  if (base === undefined || !/^https?:$/.test(base.protocol)) {
    throw new JoinError('unreachable', 'expected a leader API address such as https://10.0.0.1:8200');
  }
  return new URL(`/v1/${path}`, base);
}

async function send(
  target: JoinTarget,
  url: URL,
  body: string | undefined,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<HttpResponse> {
  const agent = agentFor(target, url);
  try {
    return await boundedRequest(url, {
      method: body === undefined ? 'GET' : 'POST',
      headers: { ...(body === undefined ? {} : { 'content-type': 'application/json' }), 'x-vault-request': 'true' },
      body,
      agent,
      signal,
      clock,
      timeoutMs: TIMEOUT_MS,
      responseBytesMax: RESPONSE_BYTES_MAX,
      ...(target.address === undefined ? {} : { lookup: always(target.address) }),
    });
  } catch (cause) {
    signal.throwIfAborted();
    if (cause instanceof ResponseTooLarge) throw new JoinError('malformed', "the node's response is too large");
    throw new JoinError('unreachable', `cannot reach the node: ${reasonOf(cause as Error)}`, { cause });
  }
}

/** For one request. Cluster traffic never goes through a proxy. */
function agentFor(target: JoinTarget, url: URL): Agent {
  if (url.protocol !== 'https:') return outboundAgent('http:', { proxy: DIRECT });
  const { caCertificate: caPem, clientCertificate: certPem, clientKey: keyPem, tlsServerName: serverName } = target;
  return outboundAgent('https:', { proxy: DIRECT, ...tlsClientOptions({ caPem, certPem, keyPem, serverName }) });
}

/** A resolver that knows one address. */
function always(address: string): LookupFunction {
  const family = isIP(address);
  return (_hostname, options, found) => {
    if (options.all === true) found(null, [{ address, family }]);
    else found(null, address, family);
  };
}

/** A code like ECONNREFUSED says more than an empty message, and both are free of data. */
function reasonOf(error: Error): string {
  return 'code' in error && typeof error.code === 'string' ? error.code : error.message;
}

function dataOf(status: number, text: string): unknown {
  let parsed: unknown;
  try {
    parsed = text === '' ? {} : JSON.parse(text);
  } catch (cause) {
    // A proxy's error page, say.
    throw new JoinError(status >= 500 ? 'unreachable' : 'malformed', `status ${String(status)} without JSON`, {
      cause,
    });
  }
  if (status === 200) return fieldsOf(parsed, 'answer').get('data');
  const errors = fieldsOf(parsed, 'answer').get('errors');
  const reason = Array.isArray(errors) ? errors.filter((error) => typeof error === 'string').join('; ') : '';
  const message = `the node returned status ${String(status)}${reason === '' ? '' : `: ${reason.slice(0, ERROR_TEXT_MAX)}`}`;
  if (status === 429) throw new JoinError('busy', message);
  if (status === 403) throw new JoinError('stale', message);
  if (status === 502 || status === 503 || status === 504) throw new JoinError('unreachable', message);
  throw new JoinError('refused', message);
}
