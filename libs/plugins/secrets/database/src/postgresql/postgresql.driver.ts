import { SerialQueue } from '@coffer/kernel';
import type { Clock, Random } from '@coffer/kernel';
import type { Client } from 'pg';
import { ConnectionPool } from '../driver/connection-pool.ts';
import { DatabaseFailure, LATEST_MS } from '../driver/database-driver.ts';
import { statementBudget } from '../driver/statement-budget.ts';
import type {
  ConnectionSettings,
  DatabaseDriver,
  ExpiryChange,
  NewUser,
  PasswordChange,
  UserToDelete,
} from '../driver/database-driver.ts';
import { connectionTarget } from './connection-target.ts';
import { LOCK_PATIENCE, dropRole, hasRole, lockOut, removalFailure } from './drop-role.ts';
import type { InDatabase } from './drop-role.ts';
import { fillStatement, lowercasesName, unquotedName } from './fill-statement.ts';
import type { StatementValues } from './fill-statement.ts';
import { beginWork, closeClient, isOpen, openClient } from './open-client.ts';
import { scramHash } from './scram-hash.ts';
import { failureOf, isCollision, isRefusal } from './server-failure.ts';
import { sessionsOf } from './sessions.ts';
import type { ServerSessions } from '../driver/server-sessions.ts';

const START_TIME = 'SELECT extract(epoch FROM pg_catalog.pg_postmaster_start_time())::text AS id';
const CHANGE_PASSWORD = `ALTER ROLE "{{username}}" WITH PASSWORD '{{password}}'`;
const CHANGE_EXPIRY = `ALTER ROLE "{{name}}" VALID UNTIL '{{expiration}}'`;
/** There is no such role, table, … */
const UNDEFINED_OBJECT = '42704';

/**
 * Commits unless the transaction is older than that by the server's own clock, whatever was in between: a server that
 * stood still, or a message that arrived late. Within a transaction a failed statement keeps the next ones from being
 * run.
 */
const commitWithin = (ageMs: number): string =>
  `SELECT 1 / (clock_timestamp() < now() + interval '${String(Math.floor(ageMs))} milliseconds')::int; COMMIT`;

/** In milliseconds. */
const SLOW_MS = 1000;

/** By the server's own clock. */
async function transactionAgeMs(client: Client): Promise<number> {
  const text = 'SELECT extract(epoch FROM clock_timestamp() - now()) AS age';
  const { rows } = await client.query<{ readonly age: unknown }>(text);
  return Number(rows[0]?.age) * 1000;
}

/** `2026-12-24 09:30:00+0000`, as Vault writes it into statements. */
const serverTime = (timeMs: number): string =>
  new Date(timeMs)
    .toISOString()
    .replace('T', ' ')
    .replace(/\.\d+Z$/, '+0000');

/** Users of PostgreSQL are roles that may log in. */
export class PostgresqlDriver implements DatabaseDriver {
  readonly #settings: ConnectionSettings;
  readonly #random: Random;
  readonly #clock: Clock;
  readonly #pool: ConnectionPool<Client>;
  /** For sessions that got in each other's way. */
  readonly #turns = new SerialQueue();
  #collided = false;

  /** Connects to nothing yet. @throws DatabaseFailure `settings` */
  constructor(settings: ConnectionSettings, { clock, random }: { readonly clock: Clock; readonly random: Random }) {
    if (!['', 'password', 'scram-sha-256'].includes(settings.passwordAuthentication))
      throw new DatabaseFailure('settings', 'password_authentication: expected "password" or "scram-sha-256"');
    connectionTarget(settings);
    this.#settings = settings;
    this.#random = random;
    this.#clock = clock;
    this.#pool = new ConnectionPool<Client>(
      {
        openMax: settings.maxOpenConnections,
        idleMax: settings.maxIdleConnections,
        lifetimeMs: settings.maxConnectionLifetimeSeconds * 1000,
        open: (signal) => openClient(settings, signal),
        close: closeClient,
        isOpen,
      },
      clock,
    );
  }

  verify(signal: AbortSignal): Promise<void> {
    return this.#use('failed to query the database', signal, [], async (client) => {
      await client.query('SELECT 1');
    });
  }

  /** The start time, in microseconds. The system identifier would not do: a physical copy keeps it. */
  async instanceId(signal: AbortSignal): Promise<string | undefined> {
    let id: string | undefined;
    await this.#use('failed to query the database', signal, [], async (client) => {
      try {
        id = (await client.query<{ id: string }>(START_TIME)).rows[0]?.id;
      } catch (error) {
        // Compatible servers may lack the function, and an administrator may have withdrawn it.
        if (!isRefusal(error)) throw error;
      }
    });
    return id;
  }

  async hasUser(name: string, signal: AbortSignal): Promise<boolean> {
    let isThere = false;
    await this.#use('failed to query the database', signal, [], async (client) => {
      isThere = await hasRole(client, name);
    });
    return isThere;
  }

  async createUser(
    { name, password, values: others, expiresMs, statements }: NewUser,
    signal: AbortSignal,
  ): Promise<void> {
    if (lowercasesName(statements, name)) throw unquotedName();
    const stored = await this.#storedPassword(password);
    const values = { ...others, name, username: name, password: stored, expiration: serverTime(expiresMs) };
    await this.#transact(statements, values, [password, stored], signal);
  }

  async changePassword(change: PasswordChange, signal: AbortSignal): Promise<void> {
    const { name, password, ownPassword } = change;
    if (lowercasesName(change.statements, name)) throw unquotedName();
    const stored = await this.#storedPassword(password);
    const values = { name, username: name, password: stored };
    const statements = change.statements.length > 0 ? change.statements : [CHANGE_PASSWORD];
    const secrets = [password, stored, ...(ownPassword === undefined ? [] : [ownPassword])];
    if (ownPassword === undefined) return this.#transact(statements, values, secrets, signal);
    const own = { ...this.#settings, username: name, password: ownPassword, nextPassword: password };
    const endMs = this.#clock.monotonicMs() + LATEST_MS;
    const client = await openClient(own, signal);
    const stop = (): void => closeClient(client);
    signal.addEventListener('abort', stop, { once: true });
    try {
      await this.#transaction(client, statements, values, endMs);
    } catch (error) {
      throw failureOf(error, 'failed to execute query', secrets);
    } finally {
      signal.removeEventListener('abort', stop);
      stop();
    }
  }

  async changeExpiry({ name, expiresMs, statements }: ExpiryChange, signal: AbortSignal): Promise<void> {
    const values = { name, username: name, expiration: serverTime(expiresMs) };
    await this.#transact(statements.length > 0 ? statements : [CHANGE_EXPIRY], values, [], signal);
  }

  deleteUser({ name, statements }: UserToDelete, signal: AbortSignal): Promise<void> {
    const endMs = this.#clock.monotonicMs() + LATEST_MS;
    const inDatabase: InDatabase = async (database, work) => {
      const other = await openClient(this.#settings, signal, database);
      const stop = (): void => closeClient(other);
      signal.addEventListener('abort', stop, { once: true });
      return work(other).finally(() => {
        signal.removeEventListener('abort', stop);
        stop();
      });
    };
    return this.#use('failed to remove the user', signal, [], async (client) => {
      if (statements.length === 0) return this.#inTurn(client, endMs, () => dropRole(client, name, inDatabase));
      try {
        // A user who was created by an unquoted name has the lowercase one, and is dropped by that.
        if (lowercasesName(statements, name) && (await hasRole(client, name))) throw unquotedName();
        await this.#transaction(client, [LOCK_PATIENCE, ...statements], { name, username: name }, endMs);
      } catch (error) {
        const isUnusable = error instanceof DatabaseFailure && error.kind === 'settings';
        if (!isRefusal(error) && !isUnusable) throw error;
        await client.query('ROLLBACK');
        // Statements that take something from a role fail where it is gone already.
        if ((error as { readonly code?: unknown }).code === UNDEFINED_OBJECT && !(await hasRole(client, name))) return;
        // It may own something by now, so that nobody can drop it.
        throw removalFailure(error, await this.#inTurn(client, endMs, () => lockOut(client, name, inDatabase)));
      }
    });
  }

  withSessions<T>(signal: AbortSignal, work: (sessions: ServerSessions) => Promise<T>): Promise<T> {
    return this.#use('failed to list sessions', signal, [], async (client) => work(await sessionsOf(client)));
  }

  close(): void {
    this.#pool.retire();
  }

  async #storedPassword(password: string): Promise<string> {
    return this.#settings.passwordAuthentication === 'scram-sha-256' ? scramHash(password, this.#random) : password;
  }

  #transact(
    statements: readonly string[],
    values: StatementValues,
    secrets: readonly string[],
    signal: AbortSignal,
  ): Promise<void> {
    const endMs = this.#clock.monotonicMs() + LATEST_MS;
    return this.#use('failed to execute query', signal, secrets, (client) =>
      this.#transaction(client, statements, values, endMs),
    );
  }

  /**
   * All statements or none. The session is of no use after an error.
   *
   * @param endMs monotonic milliseconds after which nothing of it comes to be
   */
  async #transaction(
    client: Client,
    statements: readonly string[],
    values: StatementValues,
    endMs: number,
  ): Promise<void> {
    const budget = statementBudget();
    const [first = '', ...others] = statements.map((statement) => fillStatement(statement, values, budget));
    // Otherwise a backslash escapes the quote behind it. Sent apart: the server parses a message before it runs it.
    if (Object.values(values).some((value) => value.includes('\\')))
      await client.query('SET standard_conforming_strings = on');
    await this.#inTurn(client, endMs, async () => {
      const askedMs = this.#clock.monotonicMs();
      // Each message wakes the server, which costs more than all else here. Most roles have one text.
      await client.query(`BEGIN; ${first}`);
      // It is at least 0 ms old. That will do unless the statement was slow, whose time would count twice.
      const spentMs = this.#clock.monotonicMs() - askedMs < SLOW_MS ? 0 : await transactionAgeMs(client);
      const ageMs = spentMs + endMs - this.#clock.monotonicMs();
      for (const statement of others) await client.query(statement);
      // By itself: a server that goes on with a statement that was given up commits nothing.
      await client.query(commitWithin(ageMs));
    });
  }

  /**
   * Statements like `GRANT … ON ALL TABLES` change what other sessions change, too. Once two have collided, the next
   * ones go one after the other.
   *
   * @throws what `work` throws
   */
  async #inTurn<T>(client: Client, endMs: number, work: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await (this.#collided ? this.#turns.take(work) : work());
      } catch (error) {
        if (!isCollision(error) || this.#clock.monotonicMs() >= endMs) throw error;
        this.#collided = true;
        await client.query('ROLLBACK');
      }
    }
  }

  async #use<T>(
    doing: string,
    signal: AbortSignal,
    secrets: readonly string[],
    work: (client: Client) => Promise<T>,
  ): Promise<T> {
    try {
      return await this.#pool.use(signal, (client) => {
        beginWork(client);
        return work(client);
      });
    } catch (error) {
      const { password, nextPassword = '' } = this.#settings;
      throw failureOf(error, doing, [...secrets, password, nextPassword]);
    }
  }
}
