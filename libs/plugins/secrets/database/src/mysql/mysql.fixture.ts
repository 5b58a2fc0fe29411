import type { RunningMariadb } from '@coffer/testing/databases';
import { createConnection } from 'mysql2/promise';
import type { ConnectionSettings } from '../driver/database-driver.ts';
import type { DriverUnderTest, ServerUnderTest } from '../driver/driver.contract.fixture.ts';
import { CODES, codeOf } from './server-failure.ts';
import { MysqlDriver } from './mysql.driver.ts';

export const STEWARD = { username: 'steward', password: 'steward-pw' } as const;

export function settingsFor(port: number): ConnectionSettings {
  return {
    connectionUrl: `{{username}}:{{password}}@tcp(127.0.0.1:${String(port)})/`,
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

/** Whether the server lets somebody in. */
export async function letsIn(port: number, user: string, password: string): Promise<boolean> {
  try {
    const connection = await createConnection({
      host: '127.0.0.1',
      port,
      user,
      password,
      allowPublicKeyRetrieval: true,
    });
    await connection.end();
    return true;
  } catch (error) {
    if (codeOf(error) === CODES.accessDenied) return false;
    throw error;
  }
}

export const mysqlUnderTest = (start: () => Promise<RunningMariadb>): DriverUnderTest => ({
  start: async (): Promise<ServerUnderTest> => {
    const { port, program, run } = await start();
    run(`CREATE USER '${STEWARD.username}'@'%' IDENTIFIED BY '${STEWARD.password}';
      GRANT ALL PRIVILEGES ON *.* TO '${STEWARD.username}'@'%' WITH GRANT OPTION`);
    return {
      settings: settingsFor(port),
      letsIn: (name, password) => letsIn(port, name, password),
      pause: () => program.signal('SIGSTOP'),
      resume: () => program.signal('SIGCONT'),
      remove: () => program.remove(),
    };
  },
  open: (settings, world) => new MysqlDriver(settings, world),
  create: [`CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'; GRANT SELECT ON *.* TO '{{name}}'@'%'`],
  fail: `GRANT nothing TO '{{name}}'@'%'`,
});
