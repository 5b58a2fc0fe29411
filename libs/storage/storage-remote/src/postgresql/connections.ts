import { StorageError } from '@coffer/storage';
import { assert, systemRandom } from '@coffer/kernel';
import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import type { Client, ClientBase, Pool, PoolClient, QueryResult } from 'pg';
import { closedError } from '../closed-error.ts';
import { Unreachable } from '../remote-store.ts';
import type { AbandonedStatements } from './abandoned-statements.ts';
import { clientOptions, readConnectionUrl } from './connection-url.ts';
import { IS_REPLICA, OnReplica, failureOf, failureOfGuard, failureOfNotice, isFromServer } from './server-failure.ts';

export interface ConnectionSettings {
  /** `postgres://user:password@host:port/database?sslmode=verify-full&sslrootcert=…`; secret. */
  readonly connectionUrl: string;
  readonly parallelMax: number;
  /** Connections that are kept though nothing uses them. */
  readonly idleMax: number;
  /** Attempts to reach the database at the start, beside the first. */
  readonly connectRetries: number;
}

/** One SQL statement. If its first row has the column `unfit` of `guard`, that is checked. */
export interface Statement {
  /** Prepares it once a connection, where that can be. */
  readonly name?: string;
  readonly text: string;
  readonly values?: readonly unknown[];
  /** A write is not cancelled blindly: see `AbandonedStatements`. */
  readonly writes?: boolean;
  readonly timeoutMs?: number;
}

/** What is known of a connection of the pool. */
interface Session {
  /** An SQL comment before each statement, by which its backend is found, also behind a pooler. */
  readonly tag: string;
  /** By the monotonic clock. */
  readonly openedMs: number;
  /** Set once a commit has stopped waiting for the replica. The connection is not used again. */
  unreplicated?: Unreachable | undefined;
}

const QUERY_MS_MAX = 10_000;
const IDLE_MS_MAX = 30_000;
const LISTEN_AGAIN_MS = 1000;
/** Before another attempt at the start. */
const CONNECT_AGAIN_MS = 1000;
/**
 * Each login costs the server a process, and usually a password hash. So no connection is opened for so long after a
 * rejected login, and a younger one is not replaced because of a refusal. In milliseconds.
 */
const LOGIN_AGAIN_MS = 500;

/**
 * Connections to one database: a pool, and one that listens. Behind a pooler that lends server connections for a
 * transaction each (PgBouncer), a session has no state to rely on: statements are not prepared by name, and nobody
 * listens.
 */
export class Connections {
  readonly #settings: ConnectionSettings;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #abandoned: AbandonedStatements;
  readonly #sessions = new WeakMap<ClientBase, Session>();
  #queryTimeoutMs = QUERY_MS_MAX;
  #pool: Pool | undefined;
  #listener: Client | undefined;
  #cancelListen: CancelTimer | undefined;
  #rejectedLogin: { readonly failure: Error; readonly untilMs: number } | undefined;
  #pooled = false;
  #closed = false;

  constructor(settings: ConnectionSettings, abandoned: AbandonedStatements, clock: Clock, log: Log) {
    this.#abandoned = abandoned;
    this.#settings = settings;
    this.#clock = clock;
    this.#log = log;
  }

  /** @throws StorageError if the database cannot be reached or refuses this user */
  async open(): Promise<void> {
    const { Pool: PoolClass } = (await import('pg')).default;
    const { connectionUrl, parallelMax, idleMax, connectRetries } = this.#settings;
    this.#queryTimeoutMs = readConnectionUrl(connectionUrl).queryTimeoutMs || QUERY_MS_MAX;
    const pool = new PoolClass({
      ...(await clientOptions(connectionUrl)),
      application_name: 'coffer',
      max: parallelMax,
      min: Math.min(idleMax, parallelMax),
      idleTimeoutMillis: IDLE_MS_MAX,
      onConnect: (client) => this.#begin(client),
    });
    // A connection that ends while it is idle; the next query takes another one.
    pool.on('error', (error) => this.#log.debug('a database connection was closed', { error }));
    this.#pool = pool;
    for (let attempt = 0; ; attempt++) {
      try {
        const { rows } = await this.query({ text: 'SELECT pg_is_in_recovery() AS replica' });
        if ((rows[0] as { readonly replica: boolean }).replica) throw new StorageError('disk', IS_REPLICA);
        return;
      } catch (error) {
        if (!(error instanceof Unreachable)) throw error;
        if (attempt >= connectRetries)
          throw new StorageError('disk', `the database cannot be reached: ${error.message}`, { cause: error });
        if (attempt === 0) this.#log.warn('the database cannot be reached yet; retrying', { error, connectRetries });
        await new Promise<void>((resolve) => void this.#clock.after(CONNECT_AGAIN_MS, resolve));
      }
    }
  }

  async #begin(client: ClientBase): Promise<void> {
    const session: Session = { tag: `/* coffer ${systemRandom.uuid()} */ `, openedMs: this.#clock.monotonicMs() };
    this.#sessions.set(client, session);
    // The statement under way fails with the same error.
    client.on('error', (error) => this.#log.debug('a database connection failed', { error }));
    client.on('notice', (notice) => {
      session.unreplicated ??= failureOfNotice(notice);
    });
    await this.#meet(client);
  }

  /** A pooler answers for itself when a session begins: the server's own process has another number. */
  async #meet(client: ClientBase): Promise<void> {
    if (this.#pooled) return;
    const statement = { text: 'SELECT pg_backend_pid() AS pid', query_timeout: QUERY_MS_MAX };
    const { rows } = await client.query<{ readonly pid: number }>(statement);
    const { processID } = client as ClientBase & { readonly processID?: number | null };
    if (rows[0]?.pid === processID) return;
    this.#pooled = true;
    this.#log.info('detected a connection pooler: prepared statements are off, and changes are polled');
  }

  /**
   * A statement that times out keeps its place in the pool until its backend has ended, so retries add no backends.
   *
   * @throws Unreachable: it may have taken effect; StorageError: it was refused
   */
  async query(statement: Statement): Promise<QueryResult> {
    const pool = this.#pool;
    if (!pool || this.#closed) throw closedError();
    try {
      const client = await this.#connect(pool);
      return await this.#run(client, statement);
    } catch (error) {
      throw this.#closed ? closedError() : error;
    }
  }

  /** Takes an idle connection, or opens one. Soon after a rejected login, it fails in the same way instead. */
  async #connect(pool: Pool): Promise<PoolClient> {
    const rejected = this.#rejectedLogin;
    const needsLogin = pool.idleCount <= pool.waitingCount;
    if (rejected && needsLogin && this.#clock.monotonicMs() < rejected.untilMs) throw rejected.failure;
    try {
      return await pool.connect();
    } catch (error) {
      const failure = failureOf(error);
      if (isFromServer(error)) this.#rejectedLogin = { failure, untilMs: this.#clock.monotonicMs() + LOGIN_AGAIN_MS };
      throw failure;
    }
  }

  /** Releases the client, now or once its backend has ended. */
  async #run(client: PoolClient, statement: Statement): Promise<QueryResult> {
    const { name, text, values = [], writes = false, timeoutMs = this.#queryTimeoutMs } = statement;
    const session = this.#sessions.get(client);
    assert(session !== undefined, 'a connection of the pool has a session');
    const prepared = name === undefined || this.#pooled ? {} : { name };
    const running = client.query({ ...prepared, text: session.tag + text, values: [...values] });
    const late = Promise.withResolvers<undefined>();
    // After a pause of this process timers run first, although the response may be waiting to be read.
    const cancelTimer = this.#clock.after(timeoutMs, () => setImmediate(() => late.resolve(undefined)));
    const outcome = await Promise.race([running, late.promise]).catch(failureOf);
    cancelTimer();
    if (outcome === undefined) {
      const abandoned = { client, running, tag: session.tag, writes, isPooled: this.#pooled };
      void this.#abandoned.end(abandoned, () => this.#closed).then(() => client.release(true));
      throw new Unreachable(`the database did not respond within ${String(timeoutMs)} ms`);
    }
    const failure = outcome instanceof Error ? outcome : (session.unreplicated ?? failureOfGuard(outcome));
    // A new connection may lead to a better server. It also has no plans that go on hiding rows after BYPASSRLS.
    const isUsable = outcome instanceof StorageError || failure instanceof OnReplica;
    const isYoung = this.#clock.monotonicMs() - session.openedMs < LOGIN_AGAIN_MS;
    client.release(failure !== undefined && !(isUsable && isYoung));
    if (failure) throw failure;
    return outcome as QueryResult;
  }

  /**
   * Calls back for each NOTIFY on a channel, and after each time that some may have been missed; never behind a pooler.
   */
  listen(channel: string, listener: () => void): void {
    if (this.#closed || this.#pooled) return;
    this.#listenOnce(channel, listener).catch((error: unknown) => {
      this.#log.debug('cannot LISTEN for database notifications', { error });
      this.#listenAgain(channel, listener);
    });
  }

  async #listenOnce(channel: string, listener: () => void): Promise<void> {
    const { Client: ClientClass, connectionTimeoutMillis } = await clientOptions(this.#settings.connectionUrl);
    const client = new ClientClass({ application_name: 'coffer listener', connectionTimeoutMillis });
    client.on('error', (error) => this.#log.debug('the LISTEN connection was closed', { error }));
    client.on('notification', listener);
    try {
      await client.connect();
      await this.#meet(client);
      if (!this.#pooled) await client.query(`LISTEN ${channel}`);
    } catch (error) {
      // The first failure says why; that of closing adds nothing.
      await client.end().catch(() => undefined);
      throw error;
    }
    if (this.#closed || this.#pooled) {
      await client.end();
      return;
    }
    this.#listener = client;
    client.on('end', () => {
      this.#listener = undefined;
      this.#listenAgain(channel, listener);
    });
    listener();
  }

  #listenAgain(channel: string, listener: () => void): void {
    if (this.#closed) return;
    this.#cancelListen = this.#clock.after(LISTEN_AGAIN_MS, () => this.listen(channel, listener));
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    this.#cancelListen?.();
    const ended = [this.#listener?.end(), this.#pool?.end()];
    await Promise.all(ended.map((end) => end?.catch((error: unknown) => this.#log.debug('closing', { error }))));
  }
}
