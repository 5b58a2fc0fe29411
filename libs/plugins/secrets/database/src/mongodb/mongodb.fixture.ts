import { runMongodb } from '@coffer/testing/databases';
import type { MongodbOptions, RunningMongodb } from '@coffer/testing/databases';
import { MongoClient } from 'mongodb';
import type { Document } from 'mongodb';
import type { ConnectionSettings } from '../driver/database-driver.ts';
import type { DriverUnderTest } from '../driver/driver.contract.fixture.ts';
import { MongodbDriver } from './mongodb.driver.ts';
import { CODES, codeOf } from './server-failure.ts';

export const ROOT = { username: 'root', password: 'root-pw' } as const;

export const settingsFor = (connectionUrl: string): ConnectionSettings => ({
  connectionUrl,
  ...ROOT,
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

export const urlOf = (port: number, rest = ''): string =>
  `mongodb://{{username}}:{{password}}@127.0.0.1:${String(port)}/${rest}`;

/** Runs a command with the library's own client. @param auth null for no login */
export async function command(
  port: number,
  database: string,
  document: Document,
  auth: { username: string; password: string; source?: string } | null = ROOT,
): Promise<Document> {
  const login = auth && { auth, authSource: auth.source ?? 'admin' };
  const client = new MongoClient(`mongodb://127.0.0.1:${String(port)}`, { directConnection: true, ...login });
  try {
    return await client.db(database).command(document);
  } finally {
    await client.close();
  }
}

export async function letsIn(port: number, username: unknown, password: unknown, source = 'admin'): Promise<boolean> {
  try {
    await command(port, 'admin', { ping: 1 }, { username: String(username), password: String(password), source });
    return true;
  } catch (error) {
    if (codeOf(error) === CODES.authenticationFailed) return false;
    throw error;
  }
}

export const createRoot = (port: number): Promise<Document> =>
  command(port, 'admin', { createUser: ROOT.username, pwd: ROOT.password, roles: ['root'] }, null);

/** With the user `ROOT`, and the role `own` for users that change their own passwords. */
export async function startMongodb(options?: MongodbOptions): Promise<RunningMongodb> {
  const server = await runMongodb(options);
  await createRoot(server.port);
  const privileges = [{ resource: { db: '', collection: '' }, actions: ['changeOwnPassword'] }];
  await command(server.port, 'admin', { createRole: 'own', privileges, roles: [] });
  return server;
}

export const mongodbUnderTest: DriverUnderTest = {
  start: async () => {
    const { port, program } = await startMongodb();
    return {
      settings: settingsFor(urlOf(port)),
      letsIn: (name, password) => letsIn(port, name, password),
      pause: () => program.signal('SIGSTOP'),
      resume: () => program.signal('SIGCONT'),
      remove: () => program.remove(),
    };
  },
  open: (settings, world) => new MongodbDriver(settings, world),
  create: ['{"roles": [{"role": "own"}]}'],
  fail: '{"roles": [{"role": "own"}, {"role": "missing"}]}',
  takesOneStatement: true,
};
