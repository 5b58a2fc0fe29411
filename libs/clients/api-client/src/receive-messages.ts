import type { IncomingMessage } from 'node:http';
import { USER_AGENT } from '@coffer/outbound';
import { WebSocket } from 'ws';
import { ConnectionError } from './api-error.ts';
import type { ClientSettings, RawAnswer } from './client.ts';
import { collect, connectionOptions, connectionText } from './transmit.ts';

/** The client's end of a WebSocket. */
export interface Receiver {
  readonly onMessage: (message: Buffer) => void;
  /** The server has taken the request: nothing is missed from now on. */
  readonly onOpen?: () => void;
  /** A larger message ends the connection. */
  readonly messageBytesMax?: number;
  /** Ends the connection. */
  readonly signal?: AbortSignal;
}

const NORMAL = 1000;
const SWITCHED: RawAnswer = { status: 101, headers: {}, body: Buffer.alloc(0) };

/**
 * Opens a WebSocket and receives messages until it ends.
 *
 * @returns the answer where the server gave none: a redirect or a refusal
 * @throws ConnectionError if it cannot be opened, or ends otherwise than by the receiver's signal or the server's will
 */
export async function receiveMessages(
  settings: ClientSettings,
  url: string,
  headers: Record<string, string | string[]>,
  { onMessage, onOpen, messageBytesMax, signal }: Receiver,
): Promise<RawAnswer> {
  const socket = new WebSocket(addressOf(settings, url), {
    headers: { 'User-Agent': USER_AGENT, ...(headers as Record<string, string>) },
    handshakeTimeout: settings.timeoutMs,
    perMessageDeflate: false,
    ...(messageBytesMax !== undefined && { maxPayload: messageBytesMax }),
    ...connectionOptions(settings, url.startsWith('https:')),
  });
  const leave = (): void => socket.close(NORMAL);
  signal?.addEventListener('abort', leave, { once: true });
  if (signal?.aborted) leave();
  try {
    return await new Promise<RawAnswer>((resolve, reject) => {
      socket.on('unexpected-response', (request, response: IncomingMessage) => {
        const { statusCode: status = 0, headers: answered } = response;
        collect(response, settings).then((body) => resolve({ status, headers: answered, body }), reject);
        response.once('close', () => request.destroy());
      });
      socket.on('open', () => onOpen?.());
      socket.on('message', (data: Buffer) => onMessage(data));
      socket.on('error', reject);
      socket.on('close', (code, reason) => {
        if (code === NORMAL || signal?.aborted) resolve(SWITCHED);
        else reject(new Error(`the server closed the connection: ${reason.toString() || `code ${String(code)}`}`));
      });
    });
  } catch (cause) {
    throw new ConnectionError(connectionText('GET', url, cause), { cause });
  } finally {
    signal?.removeEventListener('abort', leave);
  }
}

/** The client's own form of the address of a Unix socket. */
function addressOf({ address }: ClientSettings, url: string): string {
  if (!address.startsWith('unix://')) return url;
  const { pathname, search } = new URL(url);
  return `ws+unix://${address.slice('unix://'.length)}:${pathname}${search}`;
}
