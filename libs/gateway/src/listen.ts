import type { Server } from 'node:net';

/** Where a server listens. */
export interface Place {
  readonly host: string;
  readonly port: number;
}

/** Connections that wait to be accepted. */
const BACKLOG = 1024;

/**
 * Resolves when the server listens.
 *
 * @throws NodeJS.ErrnoException `EADDRINUSE`, …
 */
export function listen(server: Server, { host, port }: Place): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host, port, backlog: BACKLOG }, () => {
      server.off('error', reject);
      resolve();
    });
  });
}
