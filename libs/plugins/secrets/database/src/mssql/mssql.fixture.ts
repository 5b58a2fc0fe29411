import { MssqlMock } from '@coffer/testing/databases';
import type { ConnectionSettings } from '../driver/database-driver.ts';
import type { DriverUnderTest } from '../driver/driver.contract.fixture.ts';
import { MssqlDriver } from './mssql.driver.ts';

export const SA = { username: 'sa', password: 'sa-password' } as const;
export const CREATE = `CREATE LOGIN [{{name}}] WITH PASSWORD = '{{password}}'`;

export const urlOf = (port: number, query = 'encrypt=disable'): string =>
  `sqlserver://{{username}}:{{password}}@127.0.0.1:${String(port)}?${query}`;

export const settingsFor = (connectionUrl: string): ConnectionSettings => ({
  connectionUrl,
  ...SA,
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
});

export const mssqlUnderTest: DriverUnderTest = {
  start: async () => {
    const mock = await MssqlMock.start();
    return {
      settings: settingsFor(urlOf(mock.port)),
      letsIn: (name, password) => Promise.resolve(mock.passwords.get(name) === password),
      pause: () => void (mock.isStalled = true),
      resume: () => void (mock.isStalled = false),
      remove: () => mock.remove(),
    };
  },
  open: (settings, world) => new MssqlDriver(settings, world),
  create: [CREATE],
  fail: `RAISERROR('{{password}}', 16, 1)`,
};
