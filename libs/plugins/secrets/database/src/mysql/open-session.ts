import type { Socket } from 'node:net';
import type { CancelTimer, Clock } from '@coffer/kernel';
import { tlsClientOptions } from '@coffer/outbound';
import { connectOutside } from '@coffer/sdk';
import type { Connection } from 'mysql2';
import { DatabaseFailure } from '../driver/database-driver.ts';
import type { ConnectionSettings } from '../driver/database-driver.ts';
import { createClient } from './create-client.ts';
import { dataSource } from './data-source.ts';
import type { DataSource } from './data-source.ts';
import { CODES, codeOf, textOf } from './server-failure.ts';

/** Far more than a server says of a change. */
const ANSWER_BYTES_MAX = 1024 * 1024;
/** How often an answer is measured while it comes in. In milliseconds. */
const MEASURE_MS = 20;

const QUOTED_FOR =
  "SET SESSION sql_mode = REPLACE(@@SESSION.sql_mode, 'NO_BACKSLASH_ESCAPES', ''), character_set_client = utf8mb4";

/** One connection. */
export class Session {
  readonly #connection: Connection;
  readonly #socket: Socket;
  readonly #clock: Clock;
  #isOpen = true;
  /** Ends waiting for an answer: the client library says nothing of a connection that was closed here. */
  #giveUp: ((reason: Error) => void) | undefined;

  constructor(connection: Connection, socket: Socket, clock: Clock) {
    this.#connection = connection;
    this.#socket = socket;
    this.#clock = clock;
    // Of a session that ends while nothing is asked of it: the pool sees that it is closed.
    connection.on('error', () => void (this.#isOpen = false));
    connection.on('end', () => void (this.#isOpen = false));
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** @returns rows of a statement that has some. @throws the error of the server or of the network */
  query(sql: string, values: readonly string[] = []): Promise<readonly Readonly<Record<string, unknown>>[]> {
    return this.#limited((done) => this.#connection.query(sql, [...values], done));
  }

  /** @throws the error of the server or of the network */
  async connect(): Promise<void> {
    await this.#limited((done) => this.#connection.connect(done));
  }

  /** What is under way on it fails. Nobody waits for the server to take notice. */
  close(): void {
    this.#isOpen = false;
    this.#connection.destroy();
    // The library only ends its own side, and would go on reading.
    this.#socket.destroy();
    this.#giveUp?.(new Error('the connection was closed'));
  }

  /**
   * The client library keeps all of an answer in memory, and who writes a connection names the server, which may be no
   * database at all: one that answers without end is left.
   */
  #limited(
    ask: (done: (error: Error | null, rows?: unknown) => void) => void,
  ): Promise<readonly Readonly<Record<string, unknown>>[]> {
    const startBytes = this.#socket.bytesRead;
    let cancel: CancelTimer;
    return new Promise((resolve, reject) => {
      this.#giveUp = reject;
      const enforceLimit = (): void => {
        if (this.#socket.bytesRead - startBytes <= ANSWER_BYTES_MAX) return;
        reject(new Error(`the server's response is larger than ${String(ANSWER_BYTES_MAX)} bytes`));
        this.close();
      };
      const measure = (): void => {
        cancel = this.#clock.after(MEASURE_MS, measure);
        enforceLimit();
      };
      measure();
      ask((error, rows) => {
        // On a fast link, an oversized response can arrive between two measurements.
        enforceLimit();
        if (error) reject(error);
        else resolve(Array.isArray(rows) ? (rows as Readonly<Record<string, unknown>>[]) : []);
      });
    }).finally(() => cancel()) as Promise<readonly Readonly<Record<string, unknown>>[]>;
  }
}

/**
 * @param settings with a `nextPassword` both are tried
 * @throws DatabaseFailure; the reason of the signal
 */
export async function openSession(settings: ConnectionSettings, clock: Clock, signal: AbortSignal): Promise<Session> {
  const source = dataSource(settings);
  if (source.user === '')
    throw new DatabaseFailure('settings', 'connection_url has no user: add {{username}}:{{password}}@');
  try {
    return await openOne(source, settings, clock, signal);
  } catch (error) {
    const { nextPassword } = settings;
    const isRefused = error instanceof DatabaseFailure && error.kind === 'not-let-in';
    if (nextPassword === undefined || !isRefused) throw error;
    return openOne(dataSource({ ...settings, password: nextPassword }), settings, clock, signal);
  }
}

async function openOne(
  source: DataSource,
  settings: ConnectionSettings,
  clock: Clock,
  signal: AbortSignal,
): Promise<Session> {
  const modes = new Set([source.tlsMode, ...(source.allowsPlaintext ? ['false' as const] : [])]);
  for (const tlsMode of modes) {
    try {
      return await connect({ ...source, tlsMode }, settings, clock, signal);
    } catch (error) {
      signal.throwIfAborted();
      // Only a server without TLS is asked again without it.
      if (source.allowsPlaintext && isWithoutTls(error)) continue;
      const code = codeOf(error);
      const isWrong = code === CODES.accessDenied || code === CODES.accessDeniedWithoutPassword;
      throw new DatabaseFailure(isWrong ? 'not-let-in' : 'unreachable', `ping: ${whyOf(error, source)}`);
    }
  }
  throw new DatabaseFailure('unreachable', 'ping: unable to connect');
}

const isWithoutTls = (error: unknown): boolean =>
  (error as { readonly code?: unknown }).code === 'HANDSHAKE_NO_SSL_SUPPORT';

/** The system's reason of a socket would tell which files and folders there are. */
function whyOf(error: unknown, { socket, password }: DataSource): string {
  const isOfSystem = (error as { readonly syscall?: unknown }).syscall !== undefined;
  return socket !== undefined && isOfSystem ? 'no server is listening on this socket' : textOf(error, [password]);
}

async function connect(
  source: DataSource,
  settings: ConnectionSettings,
  clock: Clock,
  signal: AbortSignal,
): Promise<Session> {
  const { host = '127.0.0.1', port, socket: path, user, password, database, tlsMode } = source;
  const { tlsCa: caPem, tlsCertificate: certPem, privateKey: keyPem, tlsServerName: serverName } = settings;
  const tls = tlsClientOptions({ host, serverName, caPem, certPem, keyPem, skipVerify: tlsMode !== 'true' });
  const socket = connectOutside(path === undefined ? { host, port } : { path });
  const connection = createClient(socket, tlsMode === 'false' ? undefined : tls, {
    // At a Unix socket the server expects the password as it does over TLS.
    ...(path === undefined ? {} : { socketPath: path }),
    user,
    password,
    ...(database === '' ? {} : { database }),
    connectTimeout: source.connectTimeoutMs,
    // Without TLS, caching_sha2_password encrypts the password with the server's key, which Go's driver fetches too.
    allowPublicKeyRetrieval: true,
    enableCleartextPlugin: source.allowsCleartextPassword,
    // A server may not ask for files of this machine.
    flags: ['-LOCAL_FILES'],
    multipleStatements: true,
  });
  const session = new Session(connection, socket, clock);
  const stop = (): void => session.close();
  signal.addEventListener('abort', stop, { once: true });
  try {
    await session.connect();
    for (const [name, value] of Object.entries(source.variables)) await session.query(`SET SESSION ${name} = ${value}`);
    // Last: values are quoted for this mode, and no variable above may change it.
    await session.query(QUOTED_FOR);
    return session;
  } catch (error) {
    session.close();
    throw error;
  } finally {
    signal.removeEventListener('abort', stop);
  }
}
