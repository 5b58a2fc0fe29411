import { chmodSync, chownSync, lstatSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Server, ServerCredentials } from '@grpc/grpc-js';
import type { ServiceDefinition, UntypedServiceImplementation } from '@grpc/grpc-js';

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
  removeFormer(path);
  const server = new Server();
  server.addService(service, methods);
  // A socket is open to others until its mode is set: it is made where nobody else can reach it.
  const folder = mkdtempSync(`${dirname(path)}/.`);
  try {
    const hidden = join(folder, 's');
    await new Promise<void>((resolve, reject) => {
      server.bindAsync(`unix://${hidden}`, ServerCredentials.createInsecure(), (error) => {
        if (error) reject(new Error(`the socket ${path} cannot be opened: ${error.message}`));
        else resolve();
      });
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
        server.tryShutdown(() => resolve());
      });
    },
    cut: () => server.forceShutdown(),
  };
}

/** The folder outlives a program that was killed. */
function removeFormer(path: string): void {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (!found) return;
  if (!found.isSocket()) throw new Error(`${path} exists and is not a socket: remove it, or choose another path`);
  rmSync(path);
}
