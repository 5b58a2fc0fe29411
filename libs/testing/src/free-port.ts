import { createServer } from 'node:net';
import type { Server } from 'node:net';

/**
 * Below the ports that the system gives to clients (from 32,768 on), so that a server that is started again finds its
 * own free: one half for tests, the other one to hold the first. Above 10,080, the highest port that `fetch` and
 * browsers block.
 */
const FIRST_PORT = 10_100;
const PORTS = 11_000;

/** Listens on a port of the loopback address. @returns undefined if somebody else does */
function listen(port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', () => {
      resolve(undefined);
    });
    server.listen(port, '127.0.0.1', () => {
      // held until the process ends, but no reason for it to live on
      resolve(server.unref());
    });
  });
}

const close = (server: Server): Promise<void> =>
  new Promise((resolve) => {
    server.close(() => {
      resolve();
    });
  });

/**
 * A port of the loopback address on which nothing listens, and which no other test process gets as long as this one
 * lives, whether or not its server runs at the moment: the port so many higher is held for it.
 */
export async function freePort(): Promise<number> {
  return freePorts([0]);
}

/** @returns the first of several such ports, which lie at these distances from it */
export async function freePorts(distances: readonly number[]): Promise<number> {
  for (;;) {
    const first = FIRST_PORT + Math.floor(Math.random() * (PORTS - Math.max(...distances)));
    const ports = distances.map((distance) => first + distance);
    const holders = await Promise.all(ports.map((port) => listen(port + PORTS)));
    const probes = await Promise.all(ports.map(listen));
    await Promise.all(probes.map((probe) => probe && close(probe)));
    if (holders.every(Boolean) && probes.every(Boolean)) return first;
    await Promise.all(holders.map((holder) => holder && close(holder)));
  }
}
