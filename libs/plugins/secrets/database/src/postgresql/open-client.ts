import type { ConnectionOptions, TLSSocket } from 'node:tls';
import { OutsideSocket } from '@coffer/handshakes';
import { hostAndPort, tlsClientOptions } from '@coffer/outbound';
import { restrictAuthentication } from '@coffer/postgresql-client';
import type { SessionKind } from '@coffer/postgresql-client';
import { OutsideConnection } from '@coffer/sdk';
import pg from 'pg';
import type { Client } from 'pg';
import { DatabaseFailure } from '../driver/database-driver.ts';
import type { ConnectionSettings } from '../driver/database-driver.ts';
import { AnswerLimit, wireOf } from './answer-limit.ts';
import { connectionTarget, tlsModeOf } from './connection-target.ts';
import type { ConnectionTarget, Host, TlsMode } from './connection-target.ts';
import { textOf } from './server-failure.ts';
import { takeSoundMessages } from './sound-messages.ts';
import { withTlsFiles } from './tls-files.ts';

/**
 * How often a password is hashed for SCRAM: as often as the server says, on threads that the storage writes on. Servers
 * say 4,096 unless told otherwise; this takes some 10 ms.
 */
const HASHING = { scramMaxIterations: 20_000 };
/** Wrong password (https://www.postgresql.org/docs/current/errcodes-appendix.html). */
const WRONG_PASSWORD = '28P01';

/**
 * A session with the first host that lets us in.
 *
 * @param settings with a `nextPassword` both are tried
 * @param database instead of the one in the connection string
 * @throws DatabaseFailure
 */
export async function openClient(
  settings: ConnectionSettings,
  signal: AbortSignal,
  database?: string,
): Promise<Client> {
  const targetFor = (password: string): ConnectionTarget => ({
    ...connectionTarget({ ...settings, password }),
    ...(database === undefined ? {} : { database }),
  });
  const target = targetFor(settings.password);
  if (target.user === '')
    throw new DatabaseFailure('settings', 'connection_url has no user: add {{username}} and {{password}}');
  try {
    return await openAny(target, settings, signal);
  } catch (error) {
    const { nextPassword } = settings;
    if (nextPassword === undefined || !isNotLetIn(error)) throw error;
    return openAny(targetFor(nextPassword), settings, signal);
  }
}

const ended = new WeakSet<Client>();
const limits = new WeakMap<Client, AnswerLimit>();

export const isOpen = (client: Client): boolean => !ended.has(client);

/** Another piece of work begins on it, whose answers are counted by themselves. */
export const beginWork = (client: Client): void => limits.get(client)?.beginAnew();

/** What is under way on it fails. Nobody waits for the server to take notice. */
export function closeClient(client: Client): void {
  ended.add(client);
  client.end().catch(() => undefined);
  (client as Client & { unref(): void }).unref();
}

const isNotLetIn = (error: unknown): boolean => error instanceof DatabaseFailure && error.kind === 'not-let-in';

async function openAny(target: ConnectionTarget, stored: ConnectionSettings, signal: AbortSignal): Promise<Client> {
  const settings = target.tlsMode === 'disable' ? stored : await withTlsFiles(stored, target);
  const failures: Error[] = [];
  const { sessions } = target.client;
  const kinds = sessions === 'prefer-standby' ? (['standby', 'any'] as const) : [sessions];
  for (const { host, kind } of kinds.flatMap((one) => target.hosts.map((each) => ({ host: each, kind: one })))) {
    for (const tls of tlsChoices(target, tlsModeOf(target, stored, host), settings, host)) {
      signal.throwIfAborted();
      const client = clientFor(target, host, tls);
      try {
        await connect(client, signal);
        await checkSessionKind(client, kind);
        return client;
      } catch (error) {
        signal.throwIfAborted();
        closeClient(client);
        const where = hostAndPort(host.host, host.port);
        const why = whyOf(error, host, target);
        const text = `failed to connect to ${where} as "${target.user}", database "${target.database}": ${why}`;
        const isWrong = (error as { readonly code?: unknown }).code === WRONG_PASSWORD;
        failures.push(new DatabaseFailure(isWrong ? 'not-let-in' : 'unreachable', text));
        // Only a server without TLS is asked again without it.
        if (!isWithoutTls(error)) break;
      }
    }
  }
  const [first] = failures;
  if (failures.length === 1 && first) throw first;
  const refusal = failures.find(isNotLetIn);
  throw refusal ?? new DatabaseFailure('unreachable', failures.map(({ message }) => message).join('; '));
}

function whyOf(error: unknown, { host }: Host, { connectTimeoutSeconds, password }: ConnectionTarget): string {
  if (isLate(error)) return `no response within ${String(connectTimeoutSeconds)} s`;
  // The system's reason would tell which files and folders there are.
  const isOfSystem = (error as { readonly syscall?: unknown }).syscall !== undefined;
  return host.startsWith('/') && isOfSystem ? 'no server is listening on this socket' : textOf(error, [password]);
}

/** The client library tells these two by their texts alone. */
const isLate = (error: unknown): boolean => error instanceof Error && error.message === 'timeout expired';
const isWithoutTls = (error: unknown): boolean =>
  error instanceof Error && error.message === 'The server does not support SSL connections';

/** The client library says host and port, or the file of a socket. */
class PlainConnection extends OutsideConnection {
  override connect(...[to, host]: readonly unknown[]): this {
    return this.open(typeof host === 'string' ? { host, port: Number(to) } : { path: String(to) });
  }
}

function clientFor(target: ConnectionTarget, { host, port }: Host, tls: ConnectionOptions | false): Client {
  const plain = new PlainConnection();
  const client = new pg.Client({
    host,
    port,
    stream: () => plain,
    user: target.user,
    // As a function: nothing is taken from the environment or from files, and nothing prints it.
    password: () => target.password,
    database: target.database,
    // The client library asks for the socket when the server has agreed to TLS, and makes the handshake itself.
    ssl: tls && {
      ...tls,
      get socket() {
        return new OutsideSocket(plain, () => wireOf(client).stream as TLSSocket);
      },
    },
    application_name: target.applicationName,
    connectionTimeoutMillis: target.connectTimeoutSeconds * 1000,
    keepAlive: target.client.keepAlive,
    keepAliveInitialDelayMillis: target.client.keepAliveIdleSeconds * 1000,
    sslnegotiation: tls ? target.client.tlsNegotiation : 'postgres',
    ...HASHING,
    options: [
      ...(target.options === '' ? [] : [target.options]),
      ...Object.entries(target.sessionSettings).map(
        ([name, value]) => `-c ${name}=${value.replace(/[\\\s]/g, '\\$&')}`,
      ),
    ].join(' '),
  });
  takeSoundMessages(client);
  restrictAuthentication(client, target.client);
  limits.set(client, new AnswerLimit(client, { hasTls: tls !== false }));
  // Of a session that ends while nothing is asked of it: the pool sees that it is closed.
  client.on('error', () => void ended.add(client));
  client.on('end', () => void ended.add(client));
  return client;
}

/** @throws the reason of the signal as soon as it is aborted, whatever the network does */
async function connect(client: Client, signal: AbortSignal): Promise<void> {
  const { stream } = wireOf(client);
  const stop = (): void => void stream.destroy(signal.reason as Error);
  signal.addEventListener('abort', stop, { once: true });
  try {
    await client.connect();
  } finally {
    signal.removeEventListener('abort', stop);
  }
}

async function checkSessionKind(client: Client, kind: Exclude<SessionKind, 'prefer-standby'>): Promise<void> {
  if (kind === 'any') return;
  const { rows } = await client.query<Readonly<Record<'standby' | 'readOnly', boolean>>>(
    `SELECT pg_is_in_recovery() AS standby, current_setting('transaction_read_only') = 'on' AS "readOnly"`,
  );
  const kinds = [rows[0]?.standby ? 'standby' : 'primary', rows[0]?.readOnly ? 'read-only' : 'read-write'];
  if (!kinds.includes(kind))
    throw new DatabaseFailure('unreachable', `it is a ${kinds.join(', ')}, but target_session_attrs=${kind}`);
}

/** What to try, in this order; false is a connection without TLS. */
function tlsChoices(
  { keyPassword, client }: ConnectionTarget,
  mode: TlsMode,
  settings: ConnectionSettings,
  { host, name: serverName }: Host,
): readonly (ConnectionOptions | false)[] {
  const { tlsCa: caPem, tlsCertificate: certPem, privateKey: keyPem } = settings;
  if (mode === 'disable' || host.startsWith('/')) return [false];
  const tls: ConnectionOptions = {
    ...tlsClientOptions({
      host,
      serverName,
      caPem,
      ...(client.sendsCertificate && { certPem, keyPem }),
      skipVerify: mode !== 'verify-full' && mode !== 'verify-ca',
    }),
    ...client.tlsVersions,
    ...(keyPassword === '' ? {} : { passphrase: keyPassword }),
    ...(mode === 'verify-full' ? {} : { checkServerIdentity: () => undefined }),
  };
  return mode === 'prefer' || mode === 'allow' ? [tls, false] : [tls];
}
