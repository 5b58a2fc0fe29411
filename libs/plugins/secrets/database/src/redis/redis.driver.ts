import { createHash } from 'node:crypto';
import type { Clock } from '@coffer/kernel';
import { ConnectionPool } from '../driver/connection-pool.ts';
import { DatabaseFailure } from '../driver/database-driver.ts';
import type {
  ConnectionSettings,
  DatabaseDriver,
  NewUser,
  PasswordChange,
  UserToDelete,
} from '../driver/database-driver.ts';
import { openRedis } from './redis-session.ts';
import type { RedisSession } from './redis-session.ts';

/** What a server without a file of users says to `ACL SAVE`, and one that does not let its user do it. */
const NOT_SAVED = /not configured to use an ACL file|^NOPERM /;
/** A rule that would add the text of a placeholder as a second password. */
const PLACEHOLDER_PASSWORD = /^>.*\{\{[^{}]*\}\}/;

/** Users of Redis and Valkey, by their access lists: statements are rules such as `~orders:*` and `+@read`. */
export class RedisDriver implements DatabaseDriver {
  readonly #settings: ConnectionSettings;
  readonly #pool: ConnectionPool<RedisSession>;

  /** Connects to nothing yet. */
  constructor(settings: ConnectionSettings, { clock }: { readonly clock: Clock }) {
    this.#settings = settings;
    this.#pool = new ConnectionPool<RedisSession>(
      {
        openMax: settings.maxOpenConnections,
        idleMax: settings.maxIdleConnections,
        lifetimeMs: settings.maxConnectionLifetimeSeconds * 1000,
        open: (signal) => openRedis(settings, signal),
        close: (session) => session.close(),
        isOpen: (session) => session.isOpen,
      },
      clock,
    );
  }

  async verify(signal: AbortSignal): Promise<void> {
    await this.#pool.use(signal, (session) => session.ask(['ACL', 'WHOAMI']));
  }

  hasUser(name: string, signal: AbortSignal): Promise<boolean> {
    return this.#pool.use(signal, (session) => hasUser(session, name));
  }

  createUser({ name, password, statements }: NewUser, signal: AbortSignal): Promise<void> {
    return this.#pool.use(signal, async (session) => {
      // A server that hangs would make the user whenever it goes on.
      await session.ask(['ACL', 'WHOAMI']);
      const rules = statements.map((rule) => (PLACEHOLDER_PASSWORD.test(rule) ? hashed(password) : rule));
      await session.ask(['ACL', 'SETUSER', name, 'on', hashed(password), ...rules], [password]);
      await save(session);
    });
  }

  async changePassword({ name, password, ownPassword }: PasswordChange, signal: AbortSignal): Promise<void> {
    if (ownPassword === undefined) return this.#pool.use(signal, (session) => setPassword(session, name, password));
    const own = {
      ...this.#settings,
      username: name,
      password: ownPassword,
      nextPassword: password,
      restartPasswords: [],
    };
    const session = await openRedis(own, signal);
    const stop = (): void => session.close();
    signal.addEventListener('abort', stop, { once: true });
    try {
      await setPassword(session, name, password);
    } finally {
      signal.removeEventListener('abort', stop);
      stop();
    }
  }

  /** Users have no end of their own here: the lease removes them. */
  changeExpiry(): Promise<void> {
    return Promise.resolve();
  }

  /** Ends the user's connections, too. */
  deleteUser({ name }: UserToDelete, signal: AbortSignal): Promise<void> {
    return this.#pool.use(signal, async (session) => {
      await session.ask(['ACL', 'DELUSER', name]);
      await save(session);
    });
  }

  close(): void {
    this.#pool.retire();
  }
}

async function hasUser(session: RedisSession, name: string): Promise<boolean> {
  return (await session.ask(['ACL', 'GETUSER', name])).kind !== 'nothing';
}

async function setPassword(session: RedisSession, name: string, password: string): Promise<void> {
  // Otherwise it would make one.
  if (!(await hasUser(session, name))) throw new DatabaseFailure('refused', `user "${name}" does not exist`);
  // With a full disk the user would have a password that was never stored.
  await save(session);
  await session.ask(['ACL', 'SETUSER', name, 'resetpass', hashed(password)], [password]);
  await save(session);
}

/** The server keeps no more of a password, and its log sees no more. */
const hashed = (password: string): string => `#${createHash('sha256').update(password, 'utf8').digest('hex')}`;

/**
 * A server that starts again has the users of its file: without it, those who were removed would come back.
 *
 * @throws DatabaseFailure `unreachable`, since the change that was to be saved is in effect
 */
async function save(session: RedisSession): Promise<void> {
  try {
    await session.ask(['ACL', 'SAVE']);
  } catch (error) {
    if (!(error instanceof DatabaseFailure)) throw error;
    if (!NOT_SAVED.test(error.message)) throw new DatabaseFailure('unreachable', error.message);
  }
}
