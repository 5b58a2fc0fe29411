import { once } from 'node:events';
import { chmodSync, chownSync, lstatSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import type { ListenOptions, Server } from 'node:net';
import { listenHost, rejectOnWindows } from '@coffer/kernel';

/** The file of a Unix socket. What is left out is as the process creates it. */
export interface SocketFile {
  readonly path: string;
  readonly mode?: number;
  readonly uid?: number;
  readonly gid?: number;
}

/** Where a server listens. */
export interface Place {
  readonly host: string;
  readonly port: number;
  /** In the place of host and port. */
  readonly socket?: SocketFile;
}

/** Connections that wait to be accepted. Beyond that, a client retransmits after a second. */
const BACKLOG = 4096;
const OWNER_ONLY_UMASK = 0o177;

/**
 * Resolves when the server listens.
 *
 * @throws NodeJS.ErrnoException `EADDRINUSE`, …
 */
export function listen(server: Server, { host, port, socket }: Place): Promise<void> {
  return socket ? listenAtFile(server, socket) : bind(server, { host: listenHost(host), port });
}

function bind(server: Server, options: ListenOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ ...options, backlog: BACKLOG }, () => {
      server.off('error', reject);
      resolve();
    });
  });
}

async function listenAtFile(server: Server, { path, mode, uid, gid }: SocketFile): Promise<void> {
  rejectOnWindows('Unix sockets', 'listen');
  if (await isStaleSocket(path)) rmSync(path);
  // The file is private until it has its owner and mode. `listen` creates it at once.
  const umask = process.umask(OWNER_ONLY_UMASK);
  const bound = bind(server, { path });
  process.umask(umask);
  await bound;
  if (gid !== undefined) changeOwner(path, -1, gid);
  chmodSync(path, mode ?? 0o777 & ~umask);
  // The owner changes last, because only the owner may change the mode.
  if (uid !== undefined) changeOwner(path, uid, -1);
}

function changeOwner(path: string, uid: number, gid: number): void {
  try {
    chownSync(path, uid, gid);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') throw error;
    const text =
      uid === -1
        ? `socket_group: the server's user is not in group ${String(gid)}, so it cannot give ${path} to it. ` +
          `Add the user to the group; under systemd, set SupplementaryGroups=${String(gid)}`
        : `socket_user: giving ${path} to user ${String(uid)} needs CAP_CHOWN. Use socket_group instead; ` +
          'or under systemd, add CAP_CHOWN to AmbientCapabilities= and CapabilityBoundingSet=';
    throw new Error(text, { cause: error });
  }
}

/** Left by a process that was killed. Any other file, and the socket of a running server, stay. */
async function isStaleSocket(path: string): Promise<boolean> {
  if (!lstatSync(path, { throwIfNoEntry: false })?.isSocket()) return false;
  const probe = connect({ path });
  try {
    await once(probe, 'connect');
    return false;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ECONNREFUSED') return true;
    throw error;
  } finally {
    probe.destroy();
  }
}
