import { chmodSync, chownSync, lstatSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { Duplex } from 'node:stream';
import { Server, ServerCredentials } from '@grpc/grpc-js';
import type { ServiceDefinition, UntypedServiceImplementation } from '@grpc/grpc-js';
import { replaceAuthority } from './replace-authority.ts';

/** Ids of who may use a socket, and how. */
export interface SocketAccess {
  readonly mode?: number;
  readonly owner?: number;
  readonly group?: number;
}

export interface OpenSocket {
  /** Ends once all calls are answered. */
  close(): Promise<void>;
  /** Cuts off the calls that are still open. */
  cut(): void;
}

/**
 * Listens on a socket, by default for its own user alone.
 *
 * @throws Error where something else lies at the path, or the folder is not there
 */
export async function serveSocket(
  path: string,
  { mode = 0o600, owner, group }: SocketAccess,
  service: ServiceDefinition,
  methods: UntypedServiceImplementation,
): Promise<OpenSocket> {
  if (process.platform === 'win32') throw new Error(`${path}: Unix sockets are not supported on Windows`);
  removeFormer(path);
  const server = new Server();
  server.addService(service, methods);
  const injector = server.createConnectionInjector(ServerCredentials.createInsecure());
  const listener = createServer((socket) => {
    const pair = { readable: socket.pipe(replaceAuthority()), writable: socket };
    // Node documents a pair of its own streams, but its types list only pairs of web streams.
    const connection = Duplex.from(pair as unknown as NodeJS.ReadWriteStream);
    socket.once('close', () => connection.destroy());
    connection.once('close', () => socket.destroy());
    injector.injectConnection(connection);
  });
  // A socket is open to others until its mode is set: it is made where nobody else can reach it.
  const folder = mkdtempSync(`${dirname(path)}/.`);
  try {
    const hidden = join(folder, 's');
    await new Promise<void>((resolve, reject) => {
      listener.on('error', (error) => reject(new Error(`the socket ${path} cannot be opened: ${error.message}`)));
      listener.listen(hidden, resolve);
    });
    if (owner !== undefined || group !== undefined) chownSync(hidden, owner ?? -1, group ?? -1);
    chmodSync(hidden, mode);
    renameSync(hidden, path);
  } finally {
    rmSync(folder, { recursive: true });
  }
  return {
    close: async () => {
      rmSync(path, { force: true });
      await new Promise<void>((resolve) => {
        // gRPC never calls back if a client has just disconnected. The listener does, after the last connection.
        listener.close(() => resolve());
        server.tryShutdown(() => undefined);
      });
    },
    cut: () => {
      listener.close();
      server.forceShutdown();
    },
  };
}

/** The folder outlives a program that was killed. */
function removeFormer(path: string): void {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (!found) return;
  if (!found.isSocket()) throw new Error(`${path} exists and is not a socket: remove it, or choose another path`);
  rmSync(path);
}
