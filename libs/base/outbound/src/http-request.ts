import * as http from 'node:http';
import type { RequestOptions } from 'node:https';
import { urlToHttpOptions } from 'node:url';
import { refuseUpgrade } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { USER_AGENT } from './user-agent.ts';

/** Node's request options. The agent decides on proxy and TLS. */
export interface HttpRequestOptions extends RequestOptions {
  readonly agent: http.Agent;
  readonly headers?: http.OutgoingHttpHeaders | undefined;
  readonly body?: string | Uint8Array | undefined;
}

/** A request is bounded in time by its own limit, or by a signal that spans several requests. */
type TimeLimit =
  { readonly clock: Pick<Clock, 'after'>; readonly timeoutMs: number } | { readonly signal: AbortSignal };

export type BoundedRequestOptions = HttpRequestOptions &
  TimeLimit & {
    readonly responseBytesMax: number;
    /** Sends it again if a pooled connection was reset. The server may have acted on the first attempt. */
    readonly idempotent?: boolean;
  };

export interface HttpResponse {
  readonly status: number;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: Buffer;
}

export interface StartedRequest {
  readonly request: http.ClientRequest;
  /** Settles with the headers. Later failures go to the reader of the body. */
  readonly response: Promise<http.IncomingMessage>;
}

export class ResponseTooLarge extends Error {
  override readonly name = 'ResponseTooLarge';
}

/** Sends a request whose response is a stream, which the caller must bound. Redirects are not followed. */
export function startRequest(target: URL | RequestOptions, { body, ...given }: HttpRequestOptions): StartedRequest {
  // Node sets no length for a DELETE, whose body would then be taken for the next request.
  const length = body === undefined ? {} : { 'content-length': Buffer.byteLength(body) };
  const headers = { 'user-agent': USER_AGENT, ...given.headers, ...length };
  const options = { ...(target instanceof URL ? urlToHttpOptions(target) : target), ...given, headers };
  const request = (options.protocol === 'https:' ? process.getBuiltinModule('node:https') : http).request(options);
  const response = new Promise<http.IncomingMessage>((resolve, reject) => {
    refuseUpgrade(request).on('response', resolve).on('error', reject).end(body);
  });
  return { request, response };
}

/**
 * Sends a request and reads the whole response, within a time and a size.
 *
 * @returns the response, whatever its status
 * @throws ResponseTooLarge; Error `timed out`; an `AbortError`; errors of the network and of TLS
 */
export async function boundedRequest(url: URL, options: BoundedRequestOptions): Promise<HttpResponse> {
  let sent = startRequest(url, options);
  let timeout: Error | undefined;
  const expire = (): void => void sent.request.destroy((timeout = new Error('timed out')));
  const cancelTimer = 'clock' in options ? options.clock.after(options.timeoutMs, expire) : undefined;
  const resend = (error: NodeJS.ErrnoException): Promise<http.IncomingMessage> => {
    if (timeout || !options.idempotent || !sent.request.reusedSocket || error.code !== 'ECONNRESET') throw error;
    sent = startRequest(url, options);
    return sent.response.catch(resend);
  };
  try {
    const response = await sent.response.catch(resend);
    const body = await readBody(response, options.responseBytesMax);
    // A body without a length ends with its connection, even if the timeout closed that.
    if (timeout) throw timeout;
    return { status: response.statusCode ?? 0, headers: response.headers, body };
  } catch (error) {
    throw timeout ?? error;
  } finally {
    cancelTimer?.();
  }
}

/** Collects a body, and closes one that has more than `bytesMax` bytes. @throws what `tooLarge` returns */
export async function readBody(
  body: AsyncIterable<Uint8Array>,
  bytesMax: number,
  tooLarge = (): Error => new ResponseTooLarge(`the response has more than ${String(bytesMax)} bytes`),
): Promise<Buffer> {
  const pieces: Uint8Array[] = [];
  let bytes = 0;
  for await (const piece of body) {
    bytes += piece.length;
    if (bytes > bytesMax) throw tooLarge();
    pieces.push(piece);
  }
  return Buffer.concat(pieces);
}
