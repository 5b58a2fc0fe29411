import { jest } from '@jest/globals';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { DatabaseEngine } from './database.engine.ts';
import { Database } from './database.ts';
import { DatabaseFailure } from './driver/database-driver.ts';
import type { ServerSessions, SessionUsers } from './driver/server-sessions.ts';
import { PostgresqlDriver } from './postgresql/postgresql.driver.ts';
import { externalSessions } from './sessions.ts';

// The driver is replaced here. e2e/engines/database-sessions.test.mjs has real servers.

const { signal } = new AbortController();
/** The user of each open session, by its ID. */
const open = new Map<number, string>();
const users = new Set<string>();
const identified: SessionUsers[] = [];
let failure: DatabaseFailure | undefined;
let beforeDrop: () => unknown;
let engine: OpenEngine;

const sessions: ServerSessions = {
  identify: (wanted) => {
    identified.push(wanted);
    return Promise.resolve(wanted.names.filter((name) => users.has(name)));
  },
  list: (names) =>
    Promise.resolve([...open].filter(([, name]) => names.includes(name)).map(([id]) => ({ id, isStarting: false }))),
  terminate: (ids) => {
    if (failure) return Promise.reject(failure);
    for (const id of ids) open.delete(id);
    return Promise.resolve();
  },
  ofDroppedUsers: () => Promise.resolve([...open].filter(([, name]) => !users.has(name)).map(([id]) => id)),
};

beforeAll(() => {
  const driver = PostgresqlDriver.prototype;
  jest.spyOn(driver, 'instanceId').mockResolvedValue('one');
  jest.spyOn(driver, 'hasUser').mockImplementation((name) => Promise.resolve(users.has(name)));
  jest.spyOn(driver, 'createUser').mockImplementation(({ name }) => Promise.resolve(void users.add(name)));
  jest.spyOn(driver, 'withSessions').mockImplementation((_, work) => work(sessions));
  jest.spyOn(driver, 'deleteUser').mockImplementation(({ name }) => {
    beforeDrop();
    return Promise.resolve(void users.delete(name));
  });
});

beforeEach(async () => {
  [failure, beforeDrop, identified.length] = [undefined, () => undefined, 0];
  for (const collection of [open, users]) collection.clear();
  users.add('other');
  open.set(1, 'other');
  engine = await openEngine(new DatabaseEngine());
  await engine.update('config/shop', {
    plugin_name: 'postgresql-database-plugin',
    connection_url: 'postgresql://keeper:pw@127.0.0.1/shop',
    verify_connection: false,
    allowed_roles: '*',
  });
});
afterEach(() => engine.close());

/** Creates a user, who opens the session 2. */
async function lease(role = {}) {
  await engine.update('roles/app', { db_name: 'shop', creation_statements: 'CREATE ROLE "{{name}}"', ...role });
  const creds = await engine.read('creds/app');
  const name = String(creds?.data?.username);
  open.set(2, name);
  return { name, revoke: () => engine.revoke(creds) };
}

describe('a revocation', () => {
  it("terminates the user's sessions before it drops the user, and those that started meanwhile", async () => {
    const { name, revoke } = await lease();
    let atDrop: number[] = [];
    beforeDrop = () => {
      atDrop = [...open.keys()];
      open.set(3, name);
    };
    await revoke();
    expect([atDrop, [...open.keys()], [...users], engine.warnings]).toEqual([[1], [1], ['other'], []]);
  });

  it('leaves them with terminate_sessions=false', async () => {
    await engine.update('config/shop', { terminate_sessions: false });
    await (await lease()).revoke();
    expect([[...open.keys()], [...users]]).toEqual([[1, 2], ['other']]);
  });

  it('drops the user and warns if the connection may not terminate them', async () => {
    const { revoke } = await lease();
    failure = new DatabaseFailure('refused', 'permission denied');
    await revoke();
    expect([[...users], engine.warnings]).toEqual([['other'], [expect.stringMatching(/still be valid.*denied/)]]);
  });

  it('fails if the server is unreachable, so that it is retried', async () => {
    const { name, revoke } = await lease();
    failure = new DatabaseFailure('unreachable', 'connection reset');
    await expect(revoke()).rejects.toThrow('connection reset');
    expect(users).toContain(name);
  });

  it('only warns of the sessions of a user that was dropped earlier', async () => {
    const { name, revoke } = await lease();
    users.delete(name);
    await revoke();
    expect([[...open.keys()], engine.warnings]).toEqual([[1, 2], [expect.stringContaining('sessions 2 belong')]]);
  });

  it('also terminates those of the users that its statements drop', async () => {
    const { name, revoke } = await lease({ revocation_statements: 'DROP ROLE IF EXISTS "{{name}}_ro"' });
    users.add(`${name}_ro`);
    open.set(3, `${name}_ro`);
    await revoke();
    expect([...open.keys()]).toEqual([1]);
  });

  it('does not lock a user with a fixed name that custom statements may keep', async () => {
    await engine.update('config/shop', { username_template: 'app' });
    await (await lease({ revocation_statements: 'ALTER ROLE "{{name}}" NOLOGIN' })).revoke();
    expect(identified).toEqual([{ names: ['app'], areUnique: false, mayLock: false }]);
  });

  it("never terminates the connection's own sessions", async () => {
    await engine.update('config/shop', { username: 'app_admin', password: 'pw', username_template: 'app' });
    const { revoke } = await lease({ revocation_statements: 'DROP ROLE "{{name}}_admin"' });
    await revoke();
    expect([identified, engine.warnings]).toEqual([[], [expect.stringContaining('the connection itself')]]);
  });
});

describe('an incident', () => {
  let database: Database;
  beforeEach(() => void (database = new Database(engine.mount)));

  it("terminates a static role's sessions, or says that they remain", async () => {
    const role = { db_name: 'shop', username: 'other', rotation_period: '1h', skip_import_rotation: true };
    await engine.update('static-roles/app', role);
    failure = new DatabaseFailure('refused', 'permission denied');
    expect(await externalSessions.terminate(database, 'app', signal)).toEqual({
      remaining: expect.stringContaining('may still be valid'),
    });
    failure = undefined;
    expect([await externalSessions.terminate(database, 'app', signal), open.size]).toEqual([{}, 0]);
    expect(await externalSessions.terminate(database, 'gone', signal)).toEqual({ unknown: 'the role was deleted' });
  });

  it('finds the sessions that an earlier revocation left open', async () => {
    const find = () => externalSessions.find(database, { path: 'creds/app', wereTerminated: false }, signal);
    const { name } = await lease();
    expect(await find()).toEqual({});
    users.delete(name);
    expect(await find()).toEqual({ remaining: 'terminate sessions 2, whose users are dropped' });
  });
});
