import { runNewestPostgresql, runPostgresqlWithPasswords } from '@coffer/testing/databases';
import type { RunningPostgresql, ServerTls } from '@coffer/testing/databases';
import pg from 'pg';
import type { ConnectionSettings } from '../driver/database-driver.ts';
import type { DriverUnderTest, ServerUnderTest } from '../driver/driver.contract.fixture.ts';
import { PostgresqlDriver } from './postgresql.driver.ts';

export const STEWARD = { username: 'steward', password: 'steward-pw' } as const;

/** A server with an administrator. */
export async function startPostgresql(): Promise<RunningPostgresql> {
  const server = await runPostgresqlWithPasswords();
  server.run(`CREATE ROLE ${STEWARD.username} WITH SUPERUSER LOGIN PASSWORD '${STEWARD.password}'`);
  return server;
}

/** The newest server, with a user that may create roles and is no superuser. */
export async function startNewestPostgresql(tls?: ServerTls): Promise<RunningPostgresql> {
  const server = await runNewestPostgresql(tls);
  server.run(`CREATE ROLE ${STEWARD.username} WITH CREATEROLE LOGIN PASSWORD '${STEWARD.password}'`);
  return server;
}

export function settingsFor(port: number): ConnectionSettings {
  return {
    connectionUrl: `postgresql://{{username}}:{{password}}@127.0.0.1:${String(port)}/postgres?sslmode=disable`,
    ...STEWARD,
    disableEscaping: false,
    maxOpenConnections: 4,
    maxIdleConnections: 4,
    maxConnectionLifetimeSeconds: 0,
    tlsCa: '',
    tlsCertificate: '',
    privateKey: '',
    tlsServerName: '',
    skipsTlsVerification: false,
    passwordAuthentication: '',
  };
}

/** Whether PostgreSQL lets somebody in. */
export async function letsIn(port: number, user: string, password: string): Promise<boolean> {
  const client = new pg.Client({ host: '127.0.0.1', port, user, password, database: 'postgres' });
  client.on('error', () => undefined);
  try {
    await client.connect();
    return true;
  } catch (error) {
    if ((error as { readonly code?: unknown }).code === '28P01') return false;
    throw error;
  } finally {
    await client.end();
  }
}

export const postgresqlUnderTest = (start: () => Promise<RunningPostgresql>): DriverUnderTest => ({
  start: async (): Promise<ServerUnderTest> => {
    const server = await start();
    return {
      settings: settingsFor(server.port),
      letsIn: (name, password) => letsIn(server.port, name, password),
      pause: () => server.program.signal('SIGSTOP'),
      resume: () => server.program.signal('SIGCONT'),
      remove: () => server.program.remove(),
    };
  },
  open: (settings, world) => new PostgresqlDriver(settings, world),
  create: [`CREATE ROLE "{{name}}" WITH LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`],
  fail: `GRANT nothing TO "{{name}}"`,
});
