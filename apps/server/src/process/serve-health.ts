import { createServer } from 'node:http';
import { HTTP_IDLE_TIMEOUT_MS, listenHost } from '@coffer/kernel';

/**
 * Answers the probes of Kubernetes: 200 where all is well, else 503.
 *
 * @param address `host:port`, or `:port` for all addresses
 * @returns ends it
 * @throws NodeJS.ErrnoException where the port is in use
 */
export async function serveHealth(address: string, path: string, isWell: () => boolean): Promise<() => Promise<void>> {
  const [, host = '', port = ''] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
  if (port === '') throw new Error(`expected host:port for ${path}, got ${JSON.stringify(address)}`);
  const server = createServer({ keepAliveTimeout: HTTP_IDLE_TIMEOUT_MS }, (request, response) => {
    const isKnown = request.url?.split('?')[0] === path;
    response.writeHead(isKnown ? (isWell() ? 200 : 503) : 404).end();
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject).listen(Number(port), listenHost(host), resolve);
  });
  return () =>
    new Promise((resolve) => {
      server.close(() => resolve());
      server.closeAllConnections();
    });
}
