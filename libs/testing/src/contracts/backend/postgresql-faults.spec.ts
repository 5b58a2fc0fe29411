import { Client } from 'pg';
import { silentLog, sleep, systemClock } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { postgresqlLock, postgresqlStore } from '@coffer/storage-remote';
import type { LockStore, PostgresqlSettings, RemoteStore } from '@coffer/storage-remote';
import { runPgbouncer, runPostgresql, runPostgresqlReplica } from '../../databases/index.ts';
import type { RunningPgbouncer, RunningPostgresql } from '../../databases/index.ts';
import { until } from '../../eventually.ts';
import { openRelay } from './relay.fixture.ts';
import { openRemoteNode } from './remote-node.fixture.ts';
import { groupOf } from './remote-store.contract.ts';

let server: RunningPostgresql;
let pooler: RunningPgbouncer;
let admin: Client;
const opened: { close(): Promise<void> }[] = [];
const UNREACHABLE = { name: 'Unreachable' };
const RELEASED = { epoch: 1, beat: 1, holder: undefined };

/** Timeouts pass ten times as fast while `isFast` is set. */
let isFast = false;
/** The monotonic time, while a test holds it. */
let heldMs: number | undefined;
const clock: Clock = {
  ...systemClock,
  monotonicMs: () => heldMs ?? systemClock.monotonicMs(),
  after: (ms, run) => systemClock.after(isFast ? ms / 10 : ms, run),
};

beforeAll(async () => {
  server = await runPostgresql();
  pooler = await runPgbouncer(server);
  admin = new Client({ connectionString: server.url, application_name: 'admin' });
  await admin.connect();
});

afterEach(async () => {
  isFast = false;
  heldMs = undefined;
  await admin.query('ROLLBACK');
  await requireReplica('');
  for (const each of opened.splice(0).reverse()) await each.close();
});

afterAll(async () => {
  await admin.end();
  await pooler.program.remove();
  await server.program.remove();
});

async function open<T extends RemoteStore | LockStore>(
  make: (settings: PostgresqlSettings, at: Clock, log: typeof silentLog) => T,
  table: string,
  connectionUrl = server.url,
): Promise<T> {
  const limits = { parallelMax: 4, idleMax: 1, connectRetries: 3 };
  const made = make({ connectionUrl, table, lockTable: table, createsTables: true, ...limits }, clock, silentLog);
  opened.push(made);
  await made.open();
  return made;
}

async function backends(condition: string): Promise<number[]> {
  await admin.query('SELECT pg_stat_clear_snapshot()');
  const { rows } = await admin.query<{ pid: number }>(`SELECT pid FROM pg_stat_activity WHERE ${condition}`);
  return rows.map(({ pid }) => pid);
}

async function requireReplica(name: string): Promise<void> {
  await admin.query(`ALTER SYSTEM SET synchronous_standby_names = '${name}'`);
  await admin.query('SELECT pg_reload_conf()');
  // The checkpointer applies the setting, and has read it once it has made a checkpoint.
  await sleep(systemClock, 100);
  await admin.query('CHECKPOINT');
}

describe.each([
  ['directly', () => server.url],
  ['behind PgBouncer', () => pooler.url],
])('a PostgreSQL that stalls, reached %s', (how, url) => {
  const tableOf = (name: string): string => `${name}_${how.slice(0, 6)}`;

  it('is left with no statement that waits for a held lock', async () => {
    const table = tableOf('locked');
    const store = await open(postgresqlStore, table, url());
    await store.claim(1);
    await admin.query(`BEGIN; LOCK TABLE ${table}`);
    isFast = true;
    await Promise.all([
      expect(store.get('a')).rejects.toMatchObject(UNREACHABLE),
      expect(store.commit(groupOf(1, 0, [['a', 'one']]))).rejects.toMatchObject(UNREACHABLE),
    ]);
    await until(async () => (await backends("wait_event_type = 'Lock'")).length === 0);
    isFast = false;
    await admin.query('ROLLBACK');
    expect(await store.get('a')).toEqual({ value: undefined, index: 0 });
  });

  it('gets no more backends while a replica is missing, and shows no write that it lacks', async () => {
    const store = await open(postgresqlStore, tableOf('replicated'), url());
    const lock = await open(postgresqlLock, tableOf('replicated_lock'), url());
    await store.claim(1);
    const mark = await lock.write(RELEASED, undefined);
    await requireReplica('missing');
    const group = groupOf(1, 0, [['a', 'one']]);
    // A shortened timeout could cancel the write before it has reached the server's log.
    await expect(store.commit(group)).rejects.toMatchObject(UNREACHABLE);
    isFast = true;
    for (let retry = 0; retry < 3; retry++) {
      await Promise.all([
        expect(store.commit(group)).rejects.toMatchObject(UNREACHABLE),
        expect(lock.write({ ...RELEASED, beat: 2 }, mark)).rejects.toMatchObject(UNREACHABLE),
      ]);
      expect((await backends("wait_event = 'SyncRep' OR wait_event_type = 'Lock'")).length).toBeLessThanOrEqual(4);
    }
    isFast = false;
    expect(await store.get('a')).toEqual({ value: undefined, index: 0 });
    await requireReplica('');
    await until(() => store.holds(group));
  });
});

it('confirms no write whose wait for the replica an administrator has cancelled, nor its retry', async () => {
  const store = await open(postgresqlStore, 'cancelled', `${server.url}?options=-c%20client_min_messages%3Derror`);
  await store.claim(1);
  await requireReplica('missing');
  const group = groupOf(1, 0, [['a', 'one']]);
  const writes = [() => store.commit(group), () => store.holds(group), () => store.claim(2), () => store.claim(2)];
  for (const write of writes) {
    let outcome: unknown;
    const note = (result: unknown): void => void (outcome = result);
    write().then(note, note);
    await until(async () => {
      await admin.query("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'");
      return outcome !== undefined;
    });
    expect(outcome).toMatchObject(UNREACHABLE);
  }
  await requireReplica('');
  expect(await store.holds(group)).toBe(true);
});

it('does not replace backends that are stopped, and uses them again when they continue', async () => {
  const lock = await open(postgresqlLock, 'stopped', `${server.url}?application_name=stopped`);
  await Promise.all([lock.read(), lock.read()]);
  const ours = "application_name = 'stopped' AND query LIKE '%JOIN \"stopped\"%'";
  const stopped = await backends(ours);
  expect(stopped).toHaveLength(2);
  for (const pid of stopped) process.kill(pid, 'SIGSTOP');
  try {
    isFast = true;
    for (let retry = 0; retry < 3; retry++) await expect(lock.read()).rejects.toMatchObject(UNREACHABLE);
    expect(await backends(ours)).toHaveLength(2);
  } finally {
    isFast = false;
    for (const pid of stopped) process.kill(pid, 'SIGCONT');
  }
  expect(await lock.read()).toBeUndefined();
});

it('replaces connections that the network has dropped silently, and ends their backends', async () => {
  const relay = await openRelay(server.port);
  opened.push(relay);
  const lock = await open(postgresqlLock, 'dropped', `postgres://coffer@127.0.0.1:${String(relay.port)}/postgres`);
  await Promise.all([lock.read(), lock.read()]);
  const before = await backends('query LIKE \'%JOIN "dropped"%\' AND pid <> pg_backend_pid()');
  relay.silence();
  await Promise.all([1, 2].map(() => expect(lock.read()).rejects.toMatchObject(UNREACHABLE)));
  expect(await lock.read()).toBeUndefined();
  await until(async () => (await backends(`pid IN (${before.join()})`)).length === 0);
});

it('reads nothing from a replica that its address leads to', async () => {
  const relay = await openRelay(server.port);
  opened.push(relay);
  const store = await open(postgresqlStore, 'moved', `postgres://coffer@127.0.0.1:${String(relay.port)}/postgres`);
  const replica = await runPostgresqlReplica(server);
  opened.push({ close: () => replica.program.remove() });
  relay.moveTo(replica.port);
  const reasonOf = (read: Promise<unknown>): Promise<string> => read.then(() => 'served', String);
  for (const read of [() => store.get('a'), () => store.feed(0)])
    await until(async () => (await reasonOf(read())).includes('read-only replica'));
  relay.moveTo(server.port);
  await until(async () => (await reasonOf(store.get('a'))) === 'served');
});

describe('a role that loses its access', () => {
  let url: string;
  let store: RemoteStore;
  let index = 0;

  beforeAll(async () => {
    await admin.query('CREATE ROLE modest LOGIN; CREATE SCHEMA modest AUTHORIZATION coffer');
    await admin.query('GRANT CREATE ON SCHEMA public TO modest');
    const owner = await open(postgresqlStore, 'modest.denied');
    await open(postgresqlLock, 'modest.denied_lock');
    await owner.claim(1);
    await owner.commit(groupOf(1, index++, [['a', 'one']]));
    await admin.query('GRANT USAGE ON SCHEMA modest TO modest; GRANT ALL ON ALL TABLES IN SCHEMA modest TO modest');
    url = server.url.replace('//coffer@', '//modest@');
  });

  it.each([
    ['row-level security', 'ALTER TABLE modest.denied ENABLE ROW LEVEL SECURITY', 'ENABLE', 'DISABLE'],
    ['row-level security', 'ALTER TABLE modest.denied_head ENABLE ROW LEVEL SECURITY', 'ENABLE', 'DISABLE'],
    ['permission denied', 'REVOKE ALL ON modest.denied FROM modest', /REVOKE(.*)FROM/, 'GRANT$1TO'],
    ['denied', 'REVOKE USAGE ON SCHEMA modest FROM modest', /REVOKE(.*)FROM/, 'GRANT$1TO'],
  ])('is told "%s" after %s, not that keys are absent, and recovers', async (reason, deny, part, repaired) => {
    store = await open(postgresqlStore, 'denied', url);
    await admin.query(deny);
    try {
      const calls = [
        () => store.get('a'),
        () => store.list('', {}),
        () => store.keys({ from: '', to: 'z' }),
        () => store.commit(groupOf(1, index, [['a', undefined]])),
        async () => (await open(postgresqlStore, 'denied', url)).get('a'),
      ];
      for (const call of calls) await expect(call()).rejects.toThrow(reason);
    } finally {
      await admin.query(deny.replace(part, repaired));
    }
    expect(await store.get('a')).toEqual({ value: Buffer.from('one'), index });
  });

  it('does not take a lock that row-level security hides for a free one', async () => {
    const lock = await open(postgresqlLock, 'denied_lock', url);
    const mark = await lock.write(RELEASED, undefined);
    await admin.query('ALTER TABLE modest.denied_lock ENABLE ROW LEVEL SECURITY');
    await expect(lock.read()).rejects.toThrow('row-level security');
    await expect(lock.write({ ...RELEASED, beat: 2 }, mark)).rejects.toThrow('row-level security');
    await admin.query('ALTER ROLE modest BYPASSRLS');
    expect((await lock.read())?.mark).toBe(mark);
  });
});

describe('a PostgreSQL that refuses', () => {
  const DENIED = { repair: 'permissions' };

  /** Opens a store with a role of the same name, and stops the time. */
  async function openAs(role: string): Promise<RemoteStore> {
    await admin.query(`CREATE ROLE ${role} LOGIN; GRANT CREATE ON SCHEMA public TO ${role}`);
    heldMs = 0;
    return open(postgresqlStore, role, `postgres://${role}@127.0.0.1:${String(server.port)}/postgres`);
  }

  it('gets no new login for each denied statement', async () => {
    const store = await openAs('denied');
    const ours = "usename = 'denied' AND application_name = 'coffer' ORDER BY pid";
    const before = await backends(ours);
    await admin.query('REVOKE ALL ON denied FROM denied');
    for (let read = 0; read < 3; read++) await expect(store.get('a')).rejects.toMatchObject(DENIED);
    expect(await backends(ours)).toEqual(before);
    heldMs = 1000;
    await expect(store.get('a')).rejects.toMatchObject(DENIED);
    await until(async () => (await backends(ours)).length < before.length);
    await admin.query('GRANT ALL ON denied TO denied');
    expect(await store.get('a')).toEqual({ value: undefined, index: 0 });
  });

  it('gets no login during the pause after it has rejected one, and open connections go on serving', async () => {
    const store = await openAs('barred');
    await admin.query('ALTER ROLE barred NOLOGIN');
    const readTwice = async (): Promise<string[]> =>
      (await Promise.allSettled([store.get('a'), store.get('b')])).map(({ status }) => status);
    expect(await readTwice()).toEqual(['fulfilled', 'rejected']);
    await admin.query('ALTER ROLE barred LOGIN');
    expect(await readTwice()).toEqual(['fulfilled', 'rejected']);
    heldMs = 1000;
    expect(await readTwice()).toEqual(['fulfilled', 'fulfilled']);
  });
});

it('reads no outdated value through a connection that still leads to the former primary', async () => {
  const former = await open(postgresqlStore, 'moved');
  await former.claim(1);
  await former.commit(groupOf(1, 0, [['token', 'valid']]));
  await former.close();
  const settings = { table: 'moved', lockTable: 'moved', createsTables: true, parallelMax: 4, idleMax: 1 };
  const store = postgresqlStore({ ...settings, connectionUrl: server.url, connectRetries: 3 }, clock, silentLog);
  const node = await openRemoteNode(store, undefined);
  opened.push(node);
  await node.get('token');

  // As after a change in DNS, only new connections reach the copy.
  await admin.query('CREATE SCHEMA promoted');
  for (const table of ['moved', 'moved_head', 'moved_feed'])
    await admin.query(`CREATE TABLE promoted.${table} (LIKE ${table} INCLUDING ALL);
      INSERT INTO promoted.${table} TABLE ${table}`);
  await admin.query('ALTER ROLE CURRENT_USER SET search_path = promoted');
  const disconnect = (condition: string): Promise<unknown> =>
    admin.query(`SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity
      WHERE application_name = 'coffer' AND ${condition}`);
  try {
    await disconnect(`query NOT LIKE '%octet_length(value)%'`);
    const promoted = await open(postgresqlStore, 'moved');
    await promoted.commit(groupOf(1, 1, [['token', 'revoked']]));
    await node.readBarrier();

    const reading = node.get('token');
    await Promise.race([reading, sleep(systemClock, 150)]);
    await disconnect('true');
    expect(Buffer.from((await reading) ?? []).toString()).toBe('revoked');
    expect(node.wentBack).toBe(false);
  } finally {
    await admin.query('ALTER ROLE CURRENT_USER RESET search_path');
  }
});
