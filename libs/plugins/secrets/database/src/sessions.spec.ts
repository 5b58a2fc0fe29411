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

const CONNECTION = {
  plugin_name: 'postgresql-database-plugin',
  connection_url: 'postgresql://keeper:pw@127.0.0.1/shop',
  verify_connection: false,
  allowed_roles: '*',
};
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
  await engine.update('config/shop', CONNECTION);
});
afterEach(() => engine.close());

/** Creates a user, who opens the session 2. */
async function lease(role = {}, session = 2) {
  await engine.update('roles/app', { db_name: 'shop', creation_statements: 'CREATE ROLE "{{name}}"', ...role });
  const creds = await engine.read('creds/app');
  const name = String(creds?.data?.username);
  open.set(session, name);
  return { name, revoke: (cause = {}) => engine.revoke(creds, cause) };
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

  it('reports missing rights once, but each time to an incident, and again after they were lost anew', async () => {
    const warnings: number[] = [];
    for (const [hasRights, cause] of [
      [false, {}],
      [false, {}],
      [false, { terminateSessions: true }],
      [true, {}],
      [false, {}],
    ] as const) {
      const { revoke } = await lease();
      failure = hasRights ? undefined : new DatabaseFailure('refused', 'permission denied');
      await revoke(cause);
      warnings.push(engine.warnings.length);
    }
    expect(warnings).toEqual([1, 0, 1, 0, 1]);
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

describe('a connection that never set terminate_sessions', () => {
  const HOUR_MS = 3_600_000;
  const EXPIRY = { hasExpired: true };
  const pass = async (ms: number): Promise<void> => {
    await engine.clock.advance(ms);
    await engine.idle();
  };
  beforeEach(async () => {
    await engine.delete('config/shop');
    await engine.update('import/config/shop', CONNECTION);
  });

  it('terminates sessions an hour after an expiry, also on the next active node', async () => {
    await engine.update('config/shop', CONNECTION);
    expect((await engine.read('config/shop'))?.data).toMatchObject({
      terminate_sessions: true,
      terminate_sessions_delay: 3600,
    });
    await (await lease()).revoke(EXPIRY);
    engine = await engine.takenOver();
    await pass(HOUR_MS - 1000);
    expect([[...open.keys()], [...users]]).toEqual([[1, 2], ['other']]);
    await pass(1000);
    expect([...open.keys()]).toEqual([1]);
    expect([...(await engine.stored()).keys()].join()).not.toContain('delayed-sessions');
  });

  it.each([{}, { ...EXPIRY, terminateSessions: true }])('terminates them at once for %j', async (cause) => {
    await (await lease()).revoke(cause);
    expect([...open.keys()]).toEqual([1]);
  });

  it.each([
    [true, [1]],
    [false, [1, 2]],
  ])('does not wait after it is set to %s', async (value, left) => {
    await engine.update('config/shop', { terminate_sessions: value });
    await (await lease()).revoke(EXPIRY);
    expect([...open.keys()]).toEqual(left);
    await pass(HOUR_MS);
    expect([...open.keys()]).toEqual(left);
  });

  it('spares a later user of the same name', async () => {
    await engine.update('config/shop', { username_template: 'app' });
    await (await lease()).revoke(EXPIRY);
    await lease({}, 3);
    await pass(HOUR_MS);
    expect([...open.keys()]).toEqual([1, 3]);
  });

  it('terminates sessions that keep their user from being dropped', async () => {
    const { revoke } = await lease();
    beforeDrop = () => {
      throw new DatabaseFailure('refused', 'lock timeout');
    };
    await expect(revoke(EXPIRY)).rejects.toThrow('lock timeout');
    await pass(HOUR_MS);
    expect([...open.keys()]).toEqual([1]);
  });

  it('has the next expiry report the rights that were missing after the hour', async () => {
    await (await lease()).revoke(EXPIRY);
    failure = new DatabaseFailure('refused', 'permission denied');
    await pass(HOUR_MS);
    await (await lease({}, 3)).revoke(EXPIRY);
    expect(engine.warnings).toEqual([expect.stringContaining('pg_signal_backend')]);
    await pass(HOUR_MS);
    await (await lease({}, 4)).revoke(EXPIRY);
    expect(engine.warnings).toEqual([]);
  });

  it('tries again while the server is unreachable', async () => {
    await (await lease()).revoke(EXPIRY);
    failure = new DatabaseFailure('unreachable', 'connection reset');
    await pass(HOUR_MS);
    failure = undefined;
    await pass(60_000);
    expect([...open.keys()]).toEqual([1]);
  });

  it('terminates waiting sessions before it is deleted', async () => {
    await (await lease()).revoke(EXPIRY);
    await engine.delete('config/shop');
    expect([...open.keys()]).toEqual([1]);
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
    const limit = { unknown: expect.stringContaining('cannot see a connection pooler') };
    expect([await externalSessions.terminate(database, 'app', signal), open.size]).toEqual([limit, 0]);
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
