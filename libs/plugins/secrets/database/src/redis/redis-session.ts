import type { Socket } from 'node:net';
import { connectToOutside } from '@coffer/handshakes';
import { bareHost, tlsClientOptions } from '@coffer/outbound';
import { connectOutside } from '@coffer/sdk';
import { DatabaseFailure } from '../driver/database-driver.ts';
import type { ConnectionSettings } from '../driver/database-driver.ts';
import { withoutSecrets } from '../driver/without-secrets.ts';
import { ReplyReader } from './reply-reader.ts';
import type { Reply } from './reply-reader.ts';

/** What a server says that cannot answer for now. */
const PASSING = /^(?:LOADING|BUSY|MASTERDOWN|TRYAGAIN|CLUSTERDOWN) /;

interface Waiting {
  readonly resolve: (reply: Reply) => void;
  readonly reject: (reason: Error) => void;
}

/** One connection, for one command after the other. */
export class RedisSession {
  readonly #socket: Socket;
  readonly #reader = new ReplyReader();
  #waiting: Waiting | undefined;
  #isOpen = true;

  constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('data', (data: Uint8Array) => this.#receive(data));
    socket.on('error', (error) => this.#end(error));
    socket.on('close', () => this.#end(new Error('the server closed the connection')));
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /**
   * @param secrets are taken out of what the server says
   * @throws DatabaseFailure `refused` with what the server says, `unreachable` where it says nothing
   */
  async ask(command: readonly string[], secrets: readonly string[] = []): Promise<Reply> {
    const reply = await new Promise<Reply>((resolve, reject) => {
      this.#waiting = { resolve, reject };
      if (this.#isOpen) this.#socket.write(encoded(command));
      else reject(new DatabaseFailure('unreachable', 'the connection is closed'));
    });
    if (reply.kind !== 'error') return reply;
    throw new DatabaseFailure(
      PASSING.test(reply.text) ? 'unreachable' : 'refused',
      withoutSecrets(reply.text, secrets),
    );
  }

  /** What is under way fails. */
  close(): void {
    this.#end(new Error('the connection was closed'));
  }

  #receive(data: Uint8Array): void {
    try {
      const reply = this.#reader.read(data);
      if (reply) this.#waiting?.resolve(reply);
    } catch (error) {
      this.#end(error as Error);
    }
  }

  #end(reason: Error): void {
    this.#isOpen = false;
    this.#waiting?.reject(new DatabaseFailure('unreachable', textOf(reason)));
    this.#socket.destroy();
  }
}

/** Of a name with several addresses each has its own error. */
function textOf(error: Error): string {
  const { errors = [] } = error as { readonly errors?: readonly Error[] };
  return error.message || errors.map(({ message }) => message).join(', ');
}

const encoded = (command: readonly string[]): string =>
  `*${String(command.length)}\r\n` +
  command.map((part) => `$${String(Buffer.byteLength(part))}\r\n${part}\r\n`).join('');

/**
 * Connects and logs in.
 *
 * @param settings all of its passwords are tried
 * @throws DatabaseFailure
 */
export async function openRedis(settings: ConnectionSettings, signal: AbortSignal): Promise<RedisSession> {
  const { username, password, nextPassword, restartPasswords = [] } = settings;
  if (username === '') throw new DatabaseFailure('settings', 'username cannot be empty');
  const session = new RedisSession(socketTo(settings));
  const stop = (): void => session.close();
  signal.addEventListener('abort', stop, { once: true });
  try {
    for (const each of [password, ...(nextPassword === undefined ? [] : [nextPassword]), ...restartPasswords])
      if (await isLetIn(session, username, each)) return session;
    throw new DatabaseFailure('not-let-in', `authentication failed for user "${username}": wrong username or password`);
  } catch (error) {
    session.close();
    throw signal.aborted ? signal.reason : error;
  } finally {
    signal.removeEventListener('abort', stop);
  }
}

async function isLetIn(session: RedisSession, username: string, password: string): Promise<boolean> {
  try {
    await session.ask(['AUTH', username, password], [password]);
    return true;
  } catch (error) {
    if (error instanceof DatabaseFailure && error.message.startsWith('WRONGPASS ')) return false;
    throw error;
  }
}

function socketTo({ connectionUrl, tlsCa: caPem, skipsTlsVerification: skipVerify }: ConnectionSettings): Socket {
  const { protocol, hostname, port } = new URL(connectionUrl);
  const host = bareHost(hostname);
  const socket = connectOutside({ host, port: Number(port) });
  return protocol === 'redis:'
    ? socket
    : connectToOutside({ ...tlsClientOptions({ host, caPem, skipVerify }), socket });
}
