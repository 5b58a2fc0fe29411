import { createSocket } from 'node:dgram';
import type { SocketType, Socket as UdpSocket } from 'node:dgram';
import { connect, isIPv6 } from 'node:net';
import type { Socket } from 'node:net';

/** Carries lines of the StatsD protocol. */
export interface StatsdTransport {
  send(text: string, port: number, address: string, done: (error?: Error | null) => void): void;
  close(): void;
}

/** What a slow receiver has not taken yet, in bytes. Metrics beyond it are dropped. */
const BACKLOG_BYTES_MAX = 1024 * 1024;

/** Datagrams, for StatsD and DogStatsD. A socket is opened for each address family on first use. */
export function udpTransport(failed: (error: Error) => void): StatsdTransport {
  const sockets: Partial<Record<SocketType, UdpSocket>> = {};
  let isClosed = false;
  return {
    send(text, port, address, done) {
      if (isClosed) return;
      const type = isIPv6(address) ? 'udp6' : 'udp4';
      (sockets[type] ??= createSocket(type).unref().on('error', failed)).send(text, port, address, done);
    },
    close() {
      isClosed = true;
      for (const socket of Object.values(sockets)) socket.close();
    },
  };
}

/** One connection, for statsite. After a failure, the next lines open a new one. */
export function tcpTransport(failed: (error: Error) => void): StatsdTransport {
  let socket: Socket | undefined;
  return {
    send(text, port, host, done) {
      if (!socket?.writable) socket = connect({ host, port }).unref().on('error', failed).resume();
      if (socket.writableLength > BACKLOG_BYTES_MAX) done(new Error('the receiver is too slow'));
      else socket.write(text, done);
    },
    close: () => void socket?.destroy(),
  };
}
