import { once } from 'node:events';
import type { Socket } from 'node:net';
import { trustAnchors } from '@coffer/outbound';
import { connectOutside, lookupOutside } from '@coffer/sdk';
import { Connection, Request, TYPES } from 'tedious';
import type { ConnectionConfiguration } from 'tedious';
import { instanceLookup } from 'tedious/lib/instance-lookup.js';
import { DatabaseFailure } from '../driver/database-driver.ts';
import type { ConnectionSettings } from '../driver/database-driver.ts';
import { dataSource } from './data-source.ts';
import type { DataSource } from './data-source.ts';
import { quotedName } from './fill-statement.ts';
import { NUMBERS, ServerError, textOf } from './server-failure.ts';
import type { ServerMessage } from './server-failure.ts';

/** The library keeps a whole value in memory, and whoever writes a connection names the server. */
const RESPONSE_BYTES_MAX = 1024 * 1024;

type Done = (error?: Error | null) => void;
type Lookup = NonNullable<Parameters<typeof instanceLookup>[0]['lookup']>;

/** One connection. Its methods throw `ServerError`, or the error of the network. */
export class Session {
  /** That it logged in with. Secret. */
  readonly password: string;
  readonly #connection: Connection;
  #socket: Socket | undefined;
  #isOpen = true;
  #messages: ServerMessage[] = [];
  #responseBytes = 0;
  #fail: Done | undefined;
  #database = '';
  #firstDatabase = '';

  constructor(source: DataSource, port: number, caPem: string) {
    this.password = source.password;
    // It is called again, with another address, where Azure SQL redirects the login.
    const connector = (address?: { host: string; port: number }): Promise<Socket> =>
      this.#openSocket(address?.host ?? source.host, address?.port ?? port);
    this.#connection = new Connection(configurationOf(source, caPem, { port, connector }));
    this.#connection.on('errorMessage', (message) => this.#messages.push(message));
    this.#connection.on('databaseChange', (name) => void (this.#database = name));
    this.#connection.on('error', (error) => this.close(error));
    this.#connection.on('end', () => void (this.#isOpen = false));
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  async connect(): Promise<void> {
    await this.#request((done) => this.#connection.connect(done));
    this.#firstDatabase = this.#database;
  }

  /** A batch, whose `USE` lasts. */
  async run(sql: string): Promise<void> {
    await this.#request((done) => this.#connection.execSqlBatch(new Request(sql, done)));
  }

  /** @param name the value of `@name` @returns the first column of each row */
  async query(sql: string, name: string): Promise<readonly unknown[]> {
    const values: unknown[] = [];
    await this.#request((done) => {
      const request = new Request(sql, done);
      request.addParameter('name', TYPES.NVarChar, name);
      request.on('row', ([first]: readonly { readonly value: unknown }[]) => values.push(first?.value));
      this.#connection.execSql(request);
    });
    return values;
  }

  /** If one fails, close the session: that rolls the transaction back. */
  async runInTransaction(batches: readonly string[]): Promise<void> {
    await this.#request((done) => this.#connection.beginTransaction(done));
    for (const batch of batches) await this.run(batch);
    await this.#request((done) => this.#connection.commitTransaction(done));
  }

  /** Undoes the `USE` of earlier statements. */
  async restoreDatabase(): Promise<void> {
    if (this.#database !== this.#firstDatabase) await this.run(`USE ${quotedName(this.#firstDatabase)}`);
  }

  /** A request that is under way fails. */
  close(reason = new Error('the connection was closed')): void {
    this.#isOpen = false;
    this.#fail?.(reason);
    this.#connection.close();
    this.#socket?.destroy();
  }

  #request(send: (done: Done) => void): Promise<void> {
    this.#messages = [];
    this.#responseBytes = 0;
    return new Promise((resolve, reject) => {
      this.#fail = reject;
      send((error) => {
        if (error) reject(this.#messages.length > 0 ? new ServerError(this.#messages) : error);
        else resolve();
      });
    });
  }

  async #openSocket(host: string, port: number): Promise<Socket> {
    const socket = (this.#socket = connectOutside({ host, port }));
    socket.prependListener('data', ({ length }: Buffer) => {
      this.#responseBytes += length;
      if (this.#responseBytes > RESPONSE_BYTES_MAX) this.close(new Error("the server's response is larger than 1 MiB"));
    });
    await once(socket, 'connect');
    return socket;
  }
}

function configurationOf(
  source: DataSource,
  caPem: string,
  route: { readonly port: number; readonly connector: () => Promise<Socket> },
): ConnectionConfiguration {
  const { user, password, database, workstationId, serverName, tls } = source;
  const [, domain, userName] = /^([^\\]+)\\(.+)$/.exec(user) ?? [];
  return {
    server: source.host,
    authentication:
      domain && userName
        ? { type: 'ntlm', options: { domain, userName, password } }
        : { type: 'default', options: { userName: user, password } },
    options: {
      ...route,
      ...(database !== '' && { database }),
      ...(workstationId !== '' && { workstationId }),
      ...(serverName !== '' && { serverName }),
      appName: source.appName,
      encrypt: tls === 'strict' ? tls : tls !== 'off',
      trustServerCertificate: tls === 'unverified',
      cryptoCredentialsDetails: { ...trustAnchors(caPem), ...(source.needsTls13 && { minVersion: 'TLSv1.3' }) },
      connectTimeout: source.connectTimeoutMs,
      // The caller's signal ends a request, and clients retry.
      requestTimeout: 0,
      maxRetriesOnTransientErrors: 0,
    },
  };
}

/**
 * @param settings with a `nextPassword` both are tried
 * @throws DatabaseFailure; the reason of the signal
 */
export async function openSession(settings: ConnectionSettings, signal: AbortSignal): Promise<Session> {
  try {
    return await openOne(settings, signal);
  } catch (error) {
    const { nextPassword } = settings;
    if (nextPassword === undefined || !(error instanceof DatabaseFailure) || error.kind !== 'not-let-in') throw error;
    return openOne({ ...settings, password: nextPassword }, signal);
  }
}

async function openOne(settings: ConnectionSettings, signal: AbortSignal): Promise<Session> {
  const source = dataSource(settings);
  const { host: server, instance: instanceName } = source;
  if (source.user === '') throw new DatabaseFailure('settings', 'connection_url has no user: add {{username}}');
  let session: Session | undefined;
  const stop = (): void => session?.close();
  signal.addEventListener('abort', stop, { once: true });
  try {
    const port =
      source.port ?? (await instanceLookup({ server, instanceName, lookup: lookupOutside as Lookup, signal }));
    signal.throwIfAborted();
    session = new Session(source, port, settings.tlsCa);
    await session.connect();
    return session;
  } catch (error) {
    stop();
    signal.throwIfAborted();
    const lacksTls = (error as { readonly code?: unknown }).code === 'EENCRYPT';
    const mismatch = source.tls === 'off' ? 'requires TLS: remove encrypt=disable' : 'has no TLS: set encrypt=disable';
    const reason = lacksTls ? `the server ${mismatch} in connection_url` : textOf(error, [source.password]);
    throw new DatabaseFailure(
      ServerError.isOnly(error, NUMBERS.loginFailed) ? 'not-let-in' : 'unreachable',
      `ping: ${reason}`,
    );
  } finally {
    signal.removeEventListener('abort', stop);
  }
}
