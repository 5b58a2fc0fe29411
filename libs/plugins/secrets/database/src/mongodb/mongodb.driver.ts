import type { Clock } from '@coffer/kernel';
import type { Document } from 'mongodb';
import { ConnectionPool } from '../driver/connection-pool.ts';
import { LATEST_MS } from '../driver/database-driver.ts';
import type {
  ConnectionSettings,
  DatabaseDriver,
  NewUser,
  PasswordChange,
  UserToDelete,
} from '../driver/database-driver.ts';
import { deploymentOf } from './deployment.ts';
import type { Deployment } from './deployment.ts';
import { openPrimary } from './open-primary.ts';
import { CODES, codeOf, failureOf } from './server-failure.ts';
import type { Session } from './session.ts';
import { DEFAULT_DATABASE, creationOf, databasesToRevoke } from './statements.ts';

/** Runs a command that changes something, with the connection's write concern. */
type Write = (database: string, command: Document) => Promise<void>;

/** Users of MongoDB. Each belongs to a database, and each change is one command. */
export class MongodbDriver implements DatabaseDriver {
  readonly #settings: ConnectionSettings;
  readonly #deployment: Deployment;
  readonly #clock: Clock;
  readonly #pool: ConnectionPool<Session>;
  readonly #used = new WeakSet<Session>();

  /** Connects to nothing yet. @throws DatabaseFailure `settings` */
  constructor(settings: ConnectionSettings, { clock }: { readonly clock: Clock }) {
    this.#deployment = deploymentOf(settings);
    this.#settings = settings;
    this.#clock = clock;
    this.#pool = new ConnectionPool<Session>(
      {
        openMax: settings.maxOpenConnections,
        idleMax: settings.maxIdleConnections,
        lifetimeMs: settings.maxConnectionLifetimeSeconds * 1000,
        open: (signal) => openPrimary(settings, clock, signal),
        close: (session) => session.close(),
        isOpen: (session) => session.isOpen,
      },
      clock,
    );
  }

  async verify(signal: AbortSignal): Promise<void> {
    await this.#use(signal, 'ping', [], (session) => session.run(DEFAULT_DATABASE, { ping: 1 }));
  }

  hasUser(name: string, signal: AbortSignal, database = DEFAULT_DATABASE): Promise<boolean> {
    return this.#use(signal, 'look up user', [], async (session) => {
      const { users } = await session.run(database, { usersInfo: { user: name, db: database } });
      return Array.isArray(users) && users.length > 0;
    });
  }

  async createUser({ name, password, statements }: NewUser, signal: AbortSignal): Promise<void> {
    const { database, options } = creationOf(statements);
    await this.#use(signal, 'create user', [password], (_, write) =>
      write(database, { createUser: name, pwd: password, ...options }),
    );
  }

  async changePassword({ name, password, ownPassword }: PasswordChange, signal: AbortSignal): Promise<void> {
    if (ownPassword === undefined) {
      const { user, database } = this.#deployment;
      return this.#use(signal, 'update user', [password], (session, write) =>
        write(name === user ? session.authSource : database, { updateUser: name, pwd: password }),
      );
    }
    const settings = { ...this.#settings, username: name, password: ownPassword, nextPassword: password };
    const own = new MongodbDriver(settings, { clock: this.#clock });
    try {
      await own.changePassword({ name, password, statements: [] }, signal);
    } finally {
      own.close();
    }
  }

  /** Users do not expire here: the lease drops them. */
  changeExpiry(): Promise<void> {
    return Promise.resolve();
  }

  async deleteUser({ name, statements, database }: UserToDelete, signal: AbortSignal): Promise<void> {
    const databases = databasesToRevoke(statements, database);
    await this.#use(signal, 'drop user', [], async (_, write) => {
      for (const each of databases)
        await write(each, { dropUser: name }).catch((error: unknown) => {
          if (codeOf(error) !== CODES.userNotFound) throw error;
        });
    });
  }

  close(): void {
    this.#pool.retire();
  }

  /** @throws DatabaseFailure; the reason of the signal */
  async #use<T>(
    signal: AbortSignal,
    action: string,
    secrets: readonly string[],
    work: (session: Session, write: Write) => Promise<T>,
  ): Promise<T> {
    const endMs = this.#clock.monotonicMs() + LATEST_MS;
    try {
      for (;;) {
        const done = await this.#pool.use(signal, async (session) => {
          if (!(await this.#isOnPrimary(session))) return session.close();
          return { result: await work(session, (database, command) => this.#write(session, database, command, endMs)) };
        });
        if (done) return done.result;
      }
    } catch (error) {
      if (signal.aborted) throw signal.reason;
      throw failureOf(error, action, secrets);
    }
  }

  /** A pooled session may have outlived a failover. The round trip also keeps changes from a server that is stalled. */
  async #isOnPrimary(session: Session): Promise<boolean> {
    if (!this.#used.has(session)) {
      this.#used.add(session);
      return true;
    }
    // If it fails, a new session reports why.
    const hello = await session.run(DEFAULT_DATABASE, { isMaster: 1 }).catch(() => undefined);
    return hello?.ismaster === true;
  }

  async #write(session: Session, database: string, command: Document, endMs: number): Promise<void> {
    const maxTimeMS = Math.max(1, Math.floor(endMs - this.#clock.monotonicMs()));
    const { writeConcern } = this.#deployment;
    const response = await session.run(database, { ...command, writeConcern, maxTimeMS });
    const unmet = response.writeConcernError as { readonly errmsg?: string } | undefined;
    // Not a refusal: the primary has made the change.
    if (unmet) throw new Error(`the write concern was not met: ${String(unmet.errmsg)}`);
  }
}
