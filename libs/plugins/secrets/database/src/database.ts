import { within } from '@coffer/kernel';
import { FallbackCredentials } from '@coffer/schedule';
import { RequestError, KeyedLock } from '@coffer/sdk';
import type { FormerConfigs, LeaseServers, MountContext } from '@coffer/sdk';
import { driverTypeOf, settingsOf } from './connection.ts';
import type { Connection } from './connection.ts';
import { DatabaseFailure, LATEST_MS, isInvalidSetting } from './driver/database-driver.ts';
import type { ConnectionSettings, DatabaseDriver, PasswordChange } from './driver/database-driver.ts';
import { timedDriver } from './driver/timed-driver.ts';
import { externalSettingsOf } from './external/external-connection.ts';
import { ExternalDriver } from './external/external.driver.ts';
import type { ExternalSettings } from './external/external.driver.ts';
import { BegunUsers } from './begun-users.ts';
import { connectionServers, formerRoles } from './former-connections.ts';
import type { FormerRole } from './former-connections.ts';
import { rootCredential } from './retired-password.ts';
import { withTlsRemedy } from './tls-default.ts';

/** Made once: its stack would tell nothing, and take its time for each user. */
const LATE = new DatabaseFailure('unreachable', `no response within ${String(LATEST_MS / 1000)} s`);

interface OpenDatabase {
  /** As it was stored when the driver was made. */
  readonly settings: string;
  readonly driver: Required<DatabaseDriver>;
}

/** A connection that was tested when it was written has already worked with its TLS mode. */
const withRemedyIfUntested = (error: unknown, connection: Connection): unknown =>
  connection.verifies ? error : withTlsRemedy(error, connection);

/** One mount: its open connections, by name. */
export class Database {
  readonly mount: MountContext;
  readonly fallbacks: FallbackCredentials<Connection>;
  readonly servers: LeaseServers<Connection>;
  readonly formerRoles: FormerConfigs<FormerRole>;
  readonly users: BegunUsers;
  /** By the names of new users: Redis would add the rules and the password of a second one to the first. */
  readonly userLocks = new KeyedLock();
  readonly #open = new Map<string, OpenDatabase>();

  constructor(mount: MountContext) {
    this.mount = mount;
    this.fallbacks = new FallbackCredentials(mount, rootCredential(this));
    this.servers = connectionServers(mount);
    this.formerRoles = formerRoles(mount);
    this.users = new BegunUsers();
  }

  /**
   * Has a database do something.
   *
   * @param connection as it is stored
   * @throws RequestError with the database's own words; 500 where it does not answer
   */
  async ask<T>(
    name: string,
    connection: Connection,
    signal: AbortSignal,
    work: (driver: Required<DatabaseDriver>, signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    try {
      return await this.#limited(signal, async (until) => work(await this.#driver(name, connection), until));
    } catch (error) {
      throw withRemedyIfUntested(error, connection);
    }
  }

  /**
   * As `ask`, to remove a user. If the stored URL has become invalid, it connects as the release did that accepted
   * the URL and created the user. The stored text alone decides that, so no server can cause a downgrade.
   */
  askToRemove<T>(
    name: string,
    connection: Connection,
    signal: AbortSignal,
    work: (driver: Required<DatabaseDriver>, signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    // A copy keeps no session open, which would block the deletion of its database.
    const isCopy = connection.retiredMs !== undefined;
    const open = (overrides?: Partial<ConnectionSettings>): Promise<Required<DatabaseDriver>> =>
      isCopy ? this.#make(connection, overrides) : this.#driver(name, connection, overrides);
    return this.#limited(signal, async (until) => {
      const driver = await open().catch(async (error: unknown) => {
        if (!isInvalidSetting(error)) throw error;
        const lenient = await open({ skipsLegacyParameters: true });
        this.mount.log.warn('ignoring an invalid connection parameter to remove a user', {
          connection: name,
          reason: error.message,
        });
        return lenient;
      });
      try {
        return await work(driver, until);
      } finally {
        if (isCopy) driver.close();
      }
    });
  }

  /**
   * A connection that is not stored yet: its settings make sense, and the database lets us in.
   *
   * @returns the connection to store: an external plugin may change its details
   * @throws RequestError
   */
  async tryOut(connection: Connection, signal: AbortSignal): Promise<Connection> {
    try {
      const external = externalSettingsOf(connection);
      if (external) return { ...connection, details: await this.#initialized(external, signal) };
      if (connection.verifies) await this.check(connection, signal);
      else (await this.#make(connection)).close();
      return connection;
    } catch (error) {
      const failure = toldToClient(error);
      if (!(failure instanceof RequestError) || failure.cause === undefined) throw failure;
      // The sent details are at fault, so it is a 400 whatever the reason.
      throw new RequestError(
        'bad-request',
        `error creating database object: error verifying connection: ${failure.message}`,
        {
          cause: failure.cause,
        },
      );
    }
  }

  async #initialized(settings: ExternalSettings, signal: AbortSignal): Promise<Connection['details']> {
    const driver = new ExternalDriver(this.mount.system.databasePlugins, settings);
    try {
      const config = await this.#limited(signal, (until) => driver.initialize(until));
      return Object.keys(config).length > 0 ? config : settings.config;
    } finally {
      driver.close();
    }
  }

  /** Whether the database lets us in, and make users. @throws RequestError */
  check(connection: Connection, signal: AbortSignal): Promise<void> {
    return this.askAnew(connection, signal, async (driver, until) => {
      await driver.verify(until);
      await driver.verifyRights(until);
    });
  }

  /** By a connection of its own: one that is open was let in once before. @throws RequestError */
  async askAnew(
    connection: Connection,
    signal: AbortSignal,
    work: (driver: Required<DatabaseDriver>, signal: AbortSignal) => Promise<void>,
    overrides?: Partial<ConnectionSettings>,
  ): Promise<void> {
    const driver = await this.#make(connection, overrides);
    try {
      await this.#limited(signal, (until) => work(driver, until));
    } catch (error) {
      throw withTlsRemedy(error, connection);
    } finally {
      driver.close();
    }
  }

  /** Whether a user gets in by a password now. @throws RequestError where the database does not say */
  async letsIn(connection: Connection, username: string, password: string, signal: AbortSignal): Promise<boolean> {
    try {
      await this.logIn(connection, username, password, signal);
      return true;
    } catch (error) {
      if (isNotLetIn(error)) return false;
      throw error;
    }
  }

  /** Logs in on a new connection, with this password only. @throws RequestError */
  async logIn(connection: Connection, username: string, password: string, signal: AbortSignal): Promise<void> {
    const details = { ...connection.details, username, password };
    const other = { ...connection, details, nextPassword: undefined, restartPasswords: undefined };
    const isRootUser = username === (connection.details.username ?? '');
    const authSource = isRootUser ? undefined : this.staticDatabaseOf(connection);
    await this.askAnew(other, signal, (driver, until) => driver.verify(until), { authSource });
  }

  /** Where users belong to a database: the one in which the root user rotates static roles. @throws RequestError */
  staticDatabaseOf(connection: Connection): string | undefined {
    if (externalSettingsOf(connection) || connection.details.self_managed) return undefined;
    try {
      return driverTypeOf(connection).staticDatabaseOf?.(this.#settingsOf(connection));
    } catch (error) {
      throw toldToClient(error);
    }
  }

  /** Changes passwords in one session, which outlives a change of its own user's password. @throws RequestError */
  async inOneSession(
    connection: Connection,
    signal: AbortSignal,
    work: (set: (change: PasswordChange) => Promise<void>) => Promise<void>,
  ): Promise<void> {
    const pool = { max_open_connections: 1, max_idle_connections: 1, max_connection_lifetime: '' };
    const driver = await this.#limited(signal, () =>
      this.#make({ ...connection, details: { ...connection.details, ...pool } }),
    );
    try {
      await work((change) => this.#limited(signal, (until) => driver.changePassword(change, until)));
    } catch (error) {
      throw withRemedyIfUntested(error, connection);
    } finally {
      driver.close();
    }
  }

  /** The next who needs it makes another one. */
  forget(name: string): void {
    this.#open.get(name)?.driver.close();
    this.#open.delete(name);
  }

  forgetAll(): void {
    for (const name of this.#open.keys()) this.forget(name);
  }

  async #driver(
    name: string,
    stored: Connection,
    overrides: Partial<ConnectionSettings> = {},
  ): Promise<Required<DatabaseDriver>> {
    const connection = await this.fallbacks.resolve(stored, name);
    const settings = JSON.stringify(
      externalSettingsOf(connection) ?? { ...this.#settingsOf(connection), ...overrides },
    );
    const open = this.#open.get(name);
    if (open?.settings === settings) return open.driver;
    const driver = await this.#make(connection, overrides);
    const meanwhile = this.#open.get(name);
    if (meanwhile?.settings === settings) return meanwhile.driver;
    this.forget(name);
    this.#open.set(name, { settings, driver });
    return driver;
  }

  async #make(connection: Connection, overrides: Partial<ConnectionSettings> = {}): Promise<Required<DatabaseDriver>> {
    const external = externalSettingsOf(connection);
    const { databasePlugins } = this.mount.system;
    if (external) return timedDriver(new ExternalDriver(databasePlugins, external), external.name, this.mount);
    const settings = { ...this.#settingsOf(connection), ...overrides };
    const open = await driverTypeOf(connection).load();
    return timedDriver(open(settings, this.mount), connection.pluginName, this.mount);
  }

  /** @throws RequestError */
  #settingsOf(connection: Connection): ConnectionSettings {
    return { ...settingsOf(connection), refusesSockets: this.mount.system.nodeIdentity() !== 'anywhere' };
  }

  async #limited<T>(signal: AbortSignal, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { clock, signal: ended } = this.mount;
    try {
      return await within(clock, LATEST_MS, LATE, (limit) => work(AbortSignal.any([signal, ended, limit])));
    } catch (error) {
      throw toldToClient(error);
    }
  }
}

/**
 * The failure of a database as clients hear it; other errors as they are. Those that may go away by themselves are a
 * 500, which clients ask again after.
 */
export function toldToClient(error: unknown): unknown {
  if (!(error instanceof DatabaseFailure)) return error;
  const isOutside = error.kind === 'unreachable' || error.kind === 'not-let-in';
  return new RequestError(isOutside ? 'outside-failed' : 'bad-request', error.message, { cause: error });
}

/** Whether a database knows no user with the name and password that it was given. */
export function isNotLetIn(error: unknown): boolean {
  return error instanceof RequestError && error.cause instanceof DatabaseFailure && error.cause.kind === 'not-let-in';
}
