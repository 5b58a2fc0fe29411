import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { NO_IDLE_TIMEOUT } from './no-idle-timeout.ts';

/** Statuses and bodies of a proxy, or of another program, that stands at the address of a service. */
export const STRANGE_ANSWERS: readonly (readonly [number, string])[] = [
  [200, '<html><body>Back soon</body></html>'],
  [200, ''],
  [200, '{}'],
  [302, ''],
  [404, '404 page not found'],
  [503, '<html><body>No backend</body></html>'],
];

/** Runs work with the URL of a server that says the same to each request. */
export async function withStranger(status: number, body: string, work: (url: string) => Promise<void>): Promise<void> {
  const server = createServer(NO_IDLE_TIMEOUT, (request, response) => {
    request.resume().once('end', () => response.writeHead(status).end(body));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  try {
    await work(`http://127.0.0.1:${String((server.address() as AddressInfo).port)}`);
  } finally {
    server.closeAllConnections();
    server.close();
  }
}
