import type { IncomingHttpHeaders, OutgoingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import type { TLSSocket } from 'node:tls';
import { AssertionFailure } from '@coffer/kernel';
import type { Log, LogGate } from '@coffer/kernel';
import type { SiteCalls } from '../messages.ts';
import { ReplicationError, rejected } from '../replication-error.ts';
import { FORWARD_BYTES_MAX, FORWARD_PREFIX, MISDIRECTED, REJECTED } from './wire.ts';
import { SESSION_OPTIONS, WAL_HEADER, WINDOW_BYTES, readBody } from './wire.ts';

/** What the calls of one connection are served with. */
export interface ForwardService {
  /** Undefined unless this node leads its site. */
  readonly calls: () => SiteCalls | undefined;
  readonly log: Log;
  readonly gate: LogGate;
}

/** Serves the other end of a `ForwardSession`. */
export function serveForwarded(socket: TLSSocket, service: ForwardService): void {
  const session = process.getBuiltinModule('node:http2').performServerHandshake(socket, SESSION_OPTIONS);
  const lost = (error: unknown): void => service.log.debug('a forwarding connection or call was closed', { error });
  session.setLocalWindowSize(WINDOW_BYTES);
  session.on('error', lost).on('stream', (stream, headers) => void serve(stream.on('error', lost), headers, service));
}

async function serve(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, service: ForwardService): Promise<void> {
  const canceled = new AbortController();
  stream.once('close', () => stream.headersSent || canceled.abort());
  const respond = (status: number, body: Uint8Array | string = '', more?: OutgoingHttpHeaders): void => {
    if (stream.destroyed || stream.closed) return;
    stream.respond({ ':status': status, 'content-length': Buffer.byteLength(body), ...more });
    stream.end(body);
  };
  try {
    const payload = await readBody(stream.iterator({ destroyOnReturn: false }), FORWARD_BYTES_MAX);
    const path = headers[':path'] ?? '';
    if (!path.startsWith(FORWARD_PREFIX) || payload.length !== Number(headers['content-length']))
      throw rejected('the forwarded call is malformed');
    const reply = await service.calls()?.forward({ kind: path.slice(FORWARD_PREFIX.length), payload }, canceled.signal);
    if (reply) respond(200, reply.payload, { [WAL_HEADER]: reply.wal });
    else respond(MISDIRECTED);
  } catch (error) {
    if (error instanceof AssertionFailure) throw error;
    if (error instanceof ReplicationError)
      return respond(error.code === 'rejected' ? REJECTED : MISDIRECTED, error.message);
    if (!canceled.signal.aborted && service.gate.opens('forward'))
      service.log.warn('failed to serve a call of a performance secondary', { error });
    respond(500);
  }
}
