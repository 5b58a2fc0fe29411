import { once } from 'node:events';
import type { Socket } from 'node:net';
import { connectToOutside } from '@coffer/handshakes';
import { within } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { tlsClientOptions } from '@coffer/outbound';
import { connectOutside } from '@coffer/sdk';
import { MongoClient } from 'mongodb';
import type { Document } from 'mongodb';
import { makeConnection, performInitialHandshake } from 'mongodb/lib/cmap/connect.js';
import type { LibraryConnection } from 'mongodb/lib/cmap/connect.js';
import { MongoClientAuthProviders } from 'mongodb/lib/mongo_client_auth_providers.js';
import { ns } from 'mongodb/lib/utils.js';
import type { ConnectionSettings } from '../driver/database-driver.ts';
import { X509, tlsAt } from './deployment.ts';
import type { Address, Deployment } from './deployment.ts';
import { limitIterations, limitMessages } from './response-limits.ts';

/** What is needed to reach the servers of a deployment. */
export interface Route {
  readonly deployment: Deployment;
  readonly settings: ConnectionSettings;
  readonly clock: Clock;
}

/** The database that holds the connection's own user. */
export const authSourceOf = ({ mechanism, authSource, database }: Deployment): string =>
  mechanism === X509 ? '$external' : (authSource ?? (mechanism === 'PLAIN' ? '$external' : database));

/**
 * One connection to one server. `MongoClient` is not connected: it opens sockets of its own, to any address or Unix
 * socket that a server names, beyond the limits of `connectOutside` and the hold of an imported mount.
 */
export class Session {
  readonly authSource: string;
  readonly #connection: LibraryConnection;

  private constructor(connection: LibraryConnection, authSource: string) {
    this.#connection = connection;
    this.authSource = authSource;
  }

  /**
   * Connects, and runs `work` within the connect timeout. The session is closed if that fails.
   *
   * @throws the error of the server or of the network; the reason of the signal
   */
  static open<T>(
    address: Address,
    route: Route,
    { logsIn, signal }: { readonly logsIn: boolean; readonly signal: AbortSignal },
    work: (session: Session) => Promise<T>,
  ): Promise<T> {
    const { deployment, clock } = route;
    const timeout = new Error(`no response within ${String(deployment.connectTimeoutMs)} ms`);
    return within(clock, deployment.connectTimeoutMs, timeout, async (limit) => {
      const until = AbortSignal.any([signal, limit]);
      until.throwIfAborted();
      const options = libraryOptions(deployment, logsIn);
      const socket = await openSocket(address, route, until);
      const stop = (): void => void socket.destroy();
      until.addEventListener('abort', stop, { once: true });
      try {
        until.throwIfAborted();
        const connection = makeConnection(options, socket);
        limitMessages(socket);
        const command = connection.command.bind(connection);
        connection.command = async (...parts) => limitIterations(await command(...parts));
        await performInitialHandshake(connection, options);
        return await work(new Session(connection, authSourceOf(deployment)));
      } catch (error) {
        stop();
        throw until.aborted ? until.reason : error;
      } finally {
        until.removeEventListener('abort', stop);
      }
    });
  }

  get isOpen(): boolean {
    return !this.#connection.closed;
  }

  /** @throws the error of the server or of the network */
  run(database: string, command: Document): Promise<Document> {
    return this.#connection.command(ns(`${database}.$cmd`), command);
  }

  /** A command that is under way fails. */
  close(): void {
    this.#connection.destroy();
  }
}

function libraryOptions(deployment: Deployment, logsIn: boolean): object {
  const { user: username, password, mechanism, appName, isLoadBalanced } = deployment;
  const login = {
    auth: { username, password: mechanism === X509 ? '' : password },
    authSource: authSourceOf(deployment),
    ...(mechanism && { authMechanism: mechanism }),
  };
  const hasLogin = logsIn && (username !== '' || mechanism === X509);
  const { options } = new MongoClient('mongodb://unused.invalid', { appName, ...(hasLogin && login) });
  return { ...options, id: 1, loadBalanced: isLoadBalanced, authProviders: new MongoClientAuthProviders() };
}

async function openSocket(address: Address, { deployment, settings }: Route, signal: AbortSignal): Promise<Socket> {
  let socket = connectOutside({ ...address, noDelay: true });
  try {
    await once(socket, 'connect', { signal });
    const tls = tlsAt(deployment, settings, address);
    if (tls === 'off') return socket;
    const { tlsCa: caPem, tlsCertificate: certPem, privateKey: keyPem, tlsServerName: serverName } = settings;
    const host = 'host' in address ? address.host : 'localhost';
    const skipVerify = tls === 'unverified';
    socket = connectToOutside({
      ...tlsClientOptions({ host, serverName, caPem, certPem, keyPem, skipVerify }),
      socket,
    });
    await once(socket, 'secureConnect', { signal });
    return socket;
  } catch (error) {
    socket.destroy();
    signal.throwIfAborted();
    // The system's reason would tell which files there are.
    const isOfFile = 'path' in address && (error as NodeJS.ErrnoException).syscall !== undefined;
    throw isOfFile ? new Error('no server is listening on this socket') : error;
  }
}
