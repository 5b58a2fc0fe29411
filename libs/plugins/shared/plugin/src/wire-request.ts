import { jsonObjectIn } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { Connection, JsonObject, Operation, Request } from '@coffer/sdk';
import { withUnavailable } from './plugin.ts';
import type { WireRequest } from './plugin.ts';

/** The default `max_request_duration` of both servers. A server with a shorter one cancels the call. */
const REQUEST_MS_MAX = 90_000;

/** @param text JSON. @throws RequestError for what is no object */
export function objectIn(text: string): JsonObject {
  const data = text === '' || text === 'null' ? {} : jsonObjectIn(text);
  if (!data) throw badRequest('the data of the request is no JSON object');
  return Object.assign(Object.create(null) as JsonObject, data);
}

/** The request as the SDK has it. @throws RequestError */
export function requestOf(wire: WireRequest, operation: Operation, clock: Clock, signal: AbortSignal): Request {
  const headers = Object.entries(wire.headers).map(([name, header]) => {
    const values = header?.values ?? [];
    return [name.toLowerCase(), values.length === 1 ? values[0] : values] as const;
  });
  return withUnavailable<Request, 'namespace'>('request', ['namespace'], {
    id: wire.id,
    operation,
    path: wire.mountPoint + wire.path,
    data: objectIn(wire.data),
    headers: Object.fromEntries(headers),
    connection: connectionOf(wire),
    wrapTtlSeconds: wire.wrapping?.ttlSeconds || undefined,
    deadlineMs: clock.monotonicMs() + REQUEST_MS_MAX,
    signal,
    noForwarding: false,
    allowStale: false,
  });
}

function connectionOf({ connection }: WireRequest): Connection {
  const { remoteAddress = '', remotePort = 0, tls } = connection ?? {};
  const chain = tls?.peerChain?.certificates.map(({ der }) => Buffer.from(der).toString('base64')) ?? [];
  return { remoteAddress, remotePort, clientCertificates: chain.length > 0 ? chain : undefined };
}
