import { ManualClock, openEngine } from '@coffer/testing';
import type { EngineOptions, OpenEngine } from '@coffer/testing';
import type { RunningPostgresql } from '@coffer/testing/databases';
import { RequestError } from '@coffer/sdk';
import pg from 'pg';
import { DatabaseEngine } from './database.engine.ts';
import { STEWARD, letsIn, startPostgresql } from './postgresql/postgresql.fixture.ts';

export const CREATE = `CREATE ROLE "{{name}}" WITH LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`;

let passwords = 0;

/** Policies: `missing` there is none, any other makes passwords that begin with its name. */
export const SYSTEM: NonNullable<EngineOptions['system']> = {
  generatePassword: (policy = 'default') =>
    policy === 'missing'
      ? Promise.reject(new RequestError('bad-request', 'no password policy found'))
      : Promise.resolve(`${policy}-${String(++passwords)}`),
};

/** A PostgreSQL, and mounts of the engine that have it as the connection `pg`, with a role `app`. */
export class EngineWorld {
  readonly server: RunningPostgresql;
  readonly #client: pg.Client;
  readonly #engines: OpenEngine[] = [];

  private constructor(server: RunningPostgresql, client: pg.Client) {
    this.server = server;
    this.#client = client;
  }

  static async start(): Promise<EngineWorld> {
    const server = await startPostgresql();
    const client = new pg.Client({ host: '127.0.0.1', port: server.port, user: 'coffer', database: 'postgres' });
    await client.connect();
    return new EngineWorld(server, client);
  }

  async close(): Promise<void> {
    for (const engine of this.#engines) await engine.close();
    await this.#client.end();
    await this.server.program.remove();
  }

  get url(): string {
    return `postgresql://{{username}}:{{password}}@127.0.0.1:${String(this.server.port)}/postgres?sslmode=disable`;
  }

  get connection(): Readonly<Record<string, unknown>> {
    return { plugin_name: 'postgresql-database-plugin', connection_url: this.url, ...STEWARD, allowed_roles: '*' };
  }

  async open(options: EngineOptions = {}): Promise<OpenEngine> {
    // The server's clock judges when users end.
    const clock = new ManualClock(Date.now());
    const engine = await openEngine(new DatabaseEngine(), { clock, system: SYSTEM, ...options });
    this.#engines.push(engine);
    await engine.update('config/pg', this.connection);
    await engine.update('roles/app', { db_name: 'pg', creation_statements: CREATE, default_ttl: '1h', max_ttl: '4h' });
    return engine;
  }

  /** As an administrator, beside the engine. */
  async run(sql: string): Promise<readonly Readonly<Record<string, unknown>>[]> {
    return (await this.#client.query<Record<string, unknown>>(sql)).rows;
  }

  /** Names of roles in PostgreSQL. */
  async rolesLike(pattern: string): Promise<readonly string[]> {
    const rows = await this.run(`SELECT rolname FROM pg_roles WHERE rolname LIKE '${pattern}' ORDER BY 1`);
    return rows.map(({ rolname }) => String(rolname));
  }

  letsIn(name: unknown, password: unknown): Promise<boolean> {
    return letsIn(this.server.port, String(name), String(password));
  }
}
