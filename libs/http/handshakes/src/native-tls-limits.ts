import type { Server, TLSSocket } from 'node:tls';
import { wipe } from '@coffer/kernel';

/** OpenSSL logs a line with this label for each KeyUpdate of a client. Node reports them in no other way. */
const KEY_UPDATE = 'CLIENT_TRAFFIC_SECRET_N ';
/** Beyond those that follow data. An update costs the sender 27 bytes, and the event loop ten microseconds. */
const KEY_UPDATES_MAX = 64;

/**
 * For a server on native sockets: closes connections that renegotiate, or that keep updating their keys without
 * sending data. OpenSSL itself limits empty records and warnings.
 */
export function limitControlMessages(server: Server): void {
  const keyUpdates = new WeakMap<TLSSocket, { readonly count: number; readonly bytesRead: number }>();
  server.on('keylog', (line: Buffer, socket: TLSSocket) => {
    // No secret becomes a string, which could not be wiped.
    const isKeyUpdate = line.toString('latin1', 0, KEY_UPDATE.length) === KEY_UPDATE;
    wipe(line);
    if (!isKeyUpdate || socket.destroyed) return;
    const { bytesRead } = socket;
    const last = keyUpdates.get(socket) ?? { count: 0, bytesRead };
    const count = last.count + (bytesRead === last.bytesRead ? 1 : 0);
    keyUpdates.set(socket, { count, bytesRead });
    if (count > KEY_UPDATES_MAX) socket.destroy();
  });
  server.on('secureConnection', (socket: TLSSocket) => {
    socket.disableRenegotiation();
    // Node reports the attempt as an error, but leaves the socket open. The HTTP server would write a 400 to it.
    socket.prependListener('error', () => socket.destroy());
  });
}
