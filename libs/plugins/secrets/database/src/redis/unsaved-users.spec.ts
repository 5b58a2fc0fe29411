import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { jest } from '@jest/globals';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { DatabaseEngine } from '../database.engine.ts';

const users = new Set<string>();
let hasAclFile: boolean;
let lookupError: string;
let engine: OpenEngine;

function replyTo([, command, name = '']: readonly string[]): string {
  if (command === 'SETUSER') users.add(name);
  if (command === 'DELUSER') users.delete(name);
  if (command === 'GETUSER') return lookupError || (users.has(name) ? '*0' : '$-1');
  return command === 'SAVE' && !hasAclFile ? '-ERR This Redis instance is not configured to use an ACL file' : '+OK';
}

// `redis.driver.spec.ts` has the same cases on a real server.
const server = createServer((socket) => {
  socket.on('data', (data) => socket.write(`${replyTo(String(data).match(/^[^*$\r\n].*/gm) ?? [])}\r\n`));
});
beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => void server.close());

const connect = (name: string, login: object) => {
  const { port } = server.address() as AddressInfo;
  const connection = { plugin_name: 'redis-database-plugin', host: '127.0.0.1', port, allowed_roles: '*' };
  return engine.update(`config/${name}`, { ...connection, ...login });
};

beforeEach(async () => {
  [hasAclFile, lookupError] = [false, ''];
  users.add('app');
  engine = await openEngine(new DatabaseEngine());
  await connect('cache', { username: 'admin', password: 'pw' });
  await connect('own', { self_managed: true });
  await engine.update('roles/reader', { db_name: 'cache' });
});
afterEach(() => engine.close());

it.each([{ db_name: 'cache' }, { db_name: 'cache', skip_import_rotation: true }, { db_name: 'own', password: 'pw' }])(
  'warns that a server without an ACL file loses the password of the static role %j',
  async (role) => {
    const lost = [expect.stringContaining('may be lost when the server restarts')];
    expect(
      await engine.update('static-roles/app', { username: 'app', rotation_period: '1h', ...role }),
    ).toBeUndefined();
    expect(engine.warnings).toEqual(lost);
    await engine.update('rotate-role/app');
    expect(engine.warnings).toEqual(lost);
    hasAclFile = true;
    await engine.update('rotate-role/app');
    expect(engine.warnings).toEqual([]);
  },
);

it.each([
  [true, '', 0],
  [false, '', 1],
  [false, '-NOPERM no permission', 0],
  [true, '-BUSY running a script', 0],
])(
  'logs a missing user, whose revocation still counts (present: %s, lookup error: "%s")',
  async (isPresent, error, count) => {
    const creds = await engine.read('creds/reader');
    lookupError = error;
    if (!isPresent) users.clear();
    const logged = jest.spyOn(engine.mount.log, 'warn').mockClear();
    await engine.revoke(creds);
    expect(users).not.toContain(creds?.data?.username);
    const line = [expect.stringContaining('was not found'), { connection: 'cache', username: creds?.data?.username }];
    expect([logged.mock.calls, engine.warnings]).toEqual([Array(count).fill(line), []]);
  },
);
