import type { Socket } from 'node:net';

/** Names a TCP connection: a TLS socket answers with the same four as the socket it wraps. */
export function connectionName(socket: Socket): string {
  return `${String(socket.remoteAddress)} ${String(socket.remotePort)} ${String(socket.localAddress)} ${String(socket.localPort)}`;
}
