import { once } from 'node:events';
import type { ClientHttp2Session, ClientHttp2Stream, IncomingHttpHeaders } from 'node:http2';
import type { TLSSocket } from 'node:tls';
import type { Clock } from '@coffer/kernel';
import { SILENCE_MS_MAX } from '../messages.ts';
import type { ForwardCall, ForwardReply } from '../messages.ts';
import { ReplicationError, rejected } from '../replication-error.ts';
import { FORWARD_BYTES_MAX, FORWARD_PREFIX, MISDIRECTED, REJECTED } from './wire.ts';
import { SESSION_OPTIONS, WAL_HEADER, WINDOW_BYTES, readBody } from './wire.ts';

/** HTTP/2 requires one. It is never resolved, since the socket is given. */
const AUTHORITY = 'https://primary.invalid';

/** One HTTP/2 connection to a node of the primary, for forwarded calls. */
export class ForwardSession {
  readonly address: string;
  readonly #session: ClientHttp2Session;
  /** Resolves when the other node has accepted this site's certificate, or the connection has ended. */
  readonly #settled: Promise<unknown>;
  #error: unknown;

  constructor(address: string, socket: TLSSocket, clock: Clock) {
    const options = { ...SESSION_OPTIONS, createConnection: () => socket };
    const session = process.getBuiltinModule('node:http2').connect(AUTHORITY, options);
    this.address = address;
    this.#session = session;
    this.#settled = new Promise((resolve) => session.once('remoteSettings', resolve).once('close', resolve));
    let isAlive = false;
    session.on('error', (error: unknown) => (this.#error = error));
    session.once('remoteSettings', () => {
      isAlive = true;
      session.setLocalWindowSize(WINDOW_BYTES);
    });
    // A call may rightly take long, so only a ping shows that the link drops all packets.
    const stopPinging = clock.every(SILENCE_MS_MAX, () => {
      if (!isAlive || session.destroyed) return void socket.destroy(new Error('timed out'));
      isAlive = false;
      session.ping((error) => (isAlive = !error));
    });
    session.once('close', stopPinging);
  }

  get isOpen(): boolean {
    return !this.#session.closed && !this.#session.destroyed;
  }

  /** Calls that are under way may finish. */
  close(): void {
    this.#session.close();
  }

  /** @returns undefined if the node is not the active one, and did nothing @throws as `SiteCalls.forward` */
  async call({ kind, payload }: ForwardCall, signal: AbortSignal): Promise<ForwardReply | undefined> {
    await this.#settled;
    signal.throwIfAborted();
    if (!this.isOpen) throw new ReplicationError('unreachable', 'cannot reach the primary', { cause: this.#error });
    const head = { ':method': 'POST', ':path': FORWARD_PREFIX + kind, 'content-length': payload.length };
    const stream = this.#session.request(head, { signal });
    const { headers, body } = await responseOf(stream.end(payload)).catch((cause: unknown) => {
      signal.throwIfAborted();
      throw new ReplicationError('interrupted', 'the connection to the primary was lost', { cause });
    });
    const status = Number(headers[':status']);
    if (status === 200) return { payload: body, wal: Number(headers[WAL_HEADER]) };
    if (status === MISDIRECTED) return undefined;
    if (status === REJECTED) throw rejected(body.toString());
    throw new ReplicationError('interrupted', 'the call failed on the primary; see its log');
  }
}

/** A stream whose connection is lost may end without an error. */
async function responseOf(stream: ClientHttp2Stream): Promise<{ headers: IncomingHttpHeaders; body: Buffer }> {
  const [headers] = (await Promise.race([once(stream, 'response'), once(stream, 'close')])) as [IncomingHttpHeaders?];
  if (!headers) throw new Error('no response was received');
  const body = await readBody(stream, FORWARD_BYTES_MAX);
  if (body.length !== Number(headers['content-length'])) throw new Error('the response is truncated');
  return { headers, body };
}
