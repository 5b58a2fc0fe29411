import { spawnSync } from 'node:child_process';
import { REDIS_ADMIN, runRedis } from '@coffer/testing/databases';
import type { ConnectionSettings } from '../driver/database-driver.ts';
import type { DriverUnderTest, ServerUnderTest } from '../driver/driver.contract.fixture.ts';
import { RedisDriver } from './redis.driver.ts';

export function settingsFor(port: number): ConnectionSettings {
  return {
    connectionUrl: `redis://127.0.0.1:${String(port)}`,
    ...REDIS_ADMIN,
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

/** What the server answers to a user. */
export function askAs(port: number, name: string, password: string, ...command: readonly string[]): string {
  const login = ['-p', String(port), '--no-auth-warning', '--user', name, '--pass', password];
  const { stdout, stderr, error } = spawnSync('redis-cli', [...login, ...command], { encoding: 'utf8' });
  if (error) throw error;
  return `${stdout}${stderr}`.trim();
}

export const redisUnderTest: DriverUnderTest = {
  start: async (): Promise<ServerUnderTest> => {
    const { port, program } = await runRedis();
    return {
      settings: settingsFor(port),
      letsIn: (name, password) => Promise.resolve(askAs(port, name, password, 'PING') === 'PONG'),
      pause: () => program.signal('SIGSTOP'),
      resume: () => program.signal('SIGCONT'),
      remove: () => program.remove(),
    };
  },
  open: (settings, world) => new RedisDriver(settings, world),
  create: ['~*', '+@all'],
  fail: '+nothing',
};
