import { DatabaseFailure } from '../driver/database-driver.ts';
import type {
  ConnectionSettings,
  DatabaseDriver,
  NewUser,
  PasswordChange,
  UserToDelete,
} from '../driver/database-driver.ts';
import { fillStatements } from './fill-statements.ts';
import { InfluxServer } from './influx-server.ts';
import type { InfluxLogin } from './influx-server.ts';

const DROP = ['DROP USER "{{username}}"'];
const SET_PASSWORD = [`SET PASSWORD FOR "{{username}}" = '{{password}}'`];
const NO_USER = 'user not found';

const isRefusal = (error: unknown): error is DatabaseFailure =>
  error instanceof DatabaseFailure && error.kind === 'refused';

/** Users of InfluxDB 1.x, by statements of InfluxQL. It has no transactions. */
export class InfluxdbDriver implements DatabaseDriver {
  readonly #login: InfluxLogin;
  readonly #server: InfluxServer;

  /** Connects to nothing yet. @throws DatabaseFailure `settings` */
  constructor(settings: ConnectionSettings) {
    this.#login = settings;
    this.#server = new InfluxServer(settings);
  }

  /** Every user may ask this, also one of a static role. */
  verify(signal: AbortSignal): Promise<void> {
    return this.#server.run(this.#login, 'SHOW DATABASES', signal);
  }

  /** Administrators alone may ask for the grants of a user, and make others. */
  async verifyRights(signal: AbortSignal): Promise<void> {
    await this.hasUser(this.#login.username, signal);
  }

  async hasUser(name: string, signal: AbortSignal): Promise<boolean> {
    try {
      await this.#run(['SHOW GRANTS FOR "{{username}}"'], name, signal);
      return true;
    } catch (error) {
      if (isRefusal(error) && error.message === NO_USER) return false;
      throw error;
    }
  }

  async createUser(
    { name, password, statements, rollbackStatements = [] }: NewUser,
    signal: AbortSignal,
  ): Promise<void> {
    // Somebody else's user must not be removed below. And a server that hangs would make ours whenever it goes on.
    if (await this.hasUser(name, signal)) throw new DatabaseFailure('refused', `user "${name}" already exists`);
    try {
      await this.#run(statements, name, signal, password);
    } catch (error) {
      if (!isRefusal(error)) throw error;
      const refusal = await this.#rollBack(name, rollbackStatements, error, signal);
      await this.#removeHalfMade(name, refusal, signal);
      throw refusal;
    }
  }

  /** @returns what the client is to hear */
  async #rollBack(
    name: string,
    statements: readonly string[],
    refusal: DatabaseFailure,
    signal: AbortSignal,
  ): Promise<DatabaseFailure> {
    try {
      if (statements.length > 0) await this.#run(statements, name, signal);
      return refusal;
    } catch (error) {
      if (!(error instanceof DatabaseFailure) || error.kind === 'unreachable') throw error;
      return new DatabaseFailure('refused', `${refusal.message}; rollback_statements failed, too: ${error.message}`);
    }
  }

  /** @throws DatabaseFailure `unreachable` where the user may still be there: the engine removes it later then */
  async #removeHalfMade(name: string, refusal: DatabaseFailure, signal: AbortSignal): Promise<void> {
    try {
      await this.deleteUser({ name, statements: [] }, signal);
    } catch (error) {
      if (!isRefusal(error)) throw error;
      throw new DatabaseFailure('unreachable', `${refusal.message}; removing the user failed, too: ${error.message}`);
    }
  }

  changePassword({ name, password, statements, ownPassword }: PasswordChange, signal: AbortSignal): Promise<void> {
    const own = ownPassword === undefined ? {} : { username: name, password: ownPassword, nextPassword: password };
    const written = statements.length > 0 ? statements : SET_PASSWORD;
    return this.#run(written, name, signal, password, { ...this.#login, ...own });
  }

  /** Users have no end of their own here: the lease removes them. */
  changeExpiry(): Promise<void> {
    return Promise.resolve();
  }

  async deleteUser({ name, statements }: UserToDelete, signal: AbortSignal): Promise<void> {
    try {
      await this.#run(statements.length > 0 ? statements : DROP, name, signal);
    } catch (error) {
      if (!isRefusal(error) || (await this.hasUser(name, signal))) throw error;
    }
  }

  close(): void {
    this.#server.close();
  }

  async #run(
    statements: readonly string[],
    name: string,
    signal: AbortSignal,
    password?: string,
    login = this.#login,
  ): Promise<void> {
    const values = { name, username: name, ...(password === undefined ? {} : { password }) };
    await this.#server.run(login, fillStatements(statements, values), signal, password ? [password] : []);
  }
}
