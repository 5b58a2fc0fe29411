import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';

/** Runs work beside a server on 127.0.0.1 that answers all with `101 Switching Protocols`, which nobody asked for. */
export async function withSwitchingServer<T>(work: (port: number) => Promise<T>): Promise<T> {
  const server = createServer((socket) =>
    socket.once('data', () =>
      socket.end('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: x\r\n\r\n'),
    ),
  ).listen(0, '127.0.0.1');
  await once(server, 'listening');
  try {
    return await work((server.address() as AddressInfo).port);
  } finally {
    server.close();
  }
}
