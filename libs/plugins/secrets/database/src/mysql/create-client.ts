import type { Socket } from 'node:net';
import type { ConnectionOptions as TlsOptions } from 'node:tls';
import { connectToOutside } from '@coffer/handshakes';
import { createConnection } from 'mysql2';
import type { Connection, ConnectionOptions } from 'mysql2';

/** The members of a connection that the library's types leave out. */
interface Internals {
  stream: Socket;
  /** Called when the server has agreed to TLS. */
  startTLS(done: (error?: Error) => void): void;
}

/** What the library listens to on its socket. */
const EVENTS = ['data', 'error', 'end', 'close'] as const;

/**
 * A `mysql2` connection over a socket. It makes the TLS handshake with our options: the library's own trusts only root
 * CAs, and checks the certificate of an IP address against `localhost`.
 *
 * @param tls undefined for a connection without TLS
 */
export function createClient(socket: Socket, tls: TlsOptions | undefined, options: ConnectionOptions): Connection {
  if (!tls) return createConnection({ ...options, stream: socket });
  const earlier = new Set(EVENTS.flatMap((event) => socket.listeners(event)));
  const connection = createConnection({ ...options, stream: socket, ssl: {} });
  const listeners = EVENTS.flatMap((event) =>
    socket
      .listeners(event)
      .filter((listener) => !earlier.has(listener))
      .map((listener) => [event, listener as () => void] as const),
  );
  const internals = connection as Connection & Internals;
  internals.startTLS = (done) => {
    let secure: Socket;
    try {
      secure = connectToOutside({ ...tls, socket });
    } catch (error) {
      // A key that cannot be read.
      socket.destroy();
      done(error as Error);
      return;
    }
    // Moved, so that the library reports why TLS failed, and not that the socket below it closed.
    for (const [event, listener] of listeners) {
      socket.off(event, listener);
      secure.on(event, listener);
    }
    secure.once('secureConnect', () => done());
    internals.stream = secure;
  };
  return connection;
}
