import { INFLUXDB_ADMIN, runInfluxdb } from '@coffer/testing/databases';
import type { DriverUnderTest, ServerUnderTest } from '../driver/driver.contract.fixture.ts';
import { settingsFor } from '../redis/redis.fixture.ts';
import { InfluxdbDriver } from './influxdb.driver.ts';

export const influxdbUnderTest: DriverUnderTest = {
  start: async (): Promise<ServerUnderTest> => {
    const server = await runInfluxdb();
    const { port, program } = server;
    return {
      settings: { ...settingsFor(port), ...INFLUXDB_ADMIN, connectionUrl: `http://127.0.0.1:${String(port)}` },
      letsIn: (username, password) =>
        Promise.resolve(server.ask('SHOW DATABASES', { username, password }).includes('"results"')),
      pause: () => program.signal('SIGSTOP'),
      resume: () => program.signal('SIGCONT'),
      remove: () => program.remove(),
    };
  },
  open: (settings) => new InfluxdbDriver(settings),
  // Administrators alone change passwords, also their own.
  create: [`CREATE USER "{{username}}" WITH PASSWORD '{{password}}' WITH ALL PRIVILEGES;`],
  fail: 'GRANT READ ON "metrics" TO "nobody"',
};
