import { describeEngine, until } from '@coffer/testing';
import { DatabaseEngine } from './database.engine.ts';
import { CREATE, EngineWorld, SYSTEM } from './engine-world.fixture.ts';
import { staticRoles } from './static-role.ts';

describe('the database engine', () => {
  let world: EngineWorld;
  beforeAll(async () => {
    world = await EngineWorld.start();
    await world.run(`CREATE ROLE clerk LOGIN PASSWORD 'clerk-pw'; CREATE ROLE plain SUPERUSER LOGIN`);
  });
  afterAll(() => world.close());

  describeEngine('database', new DatabaseEngine(), {
    system: SYSTEM,
    prepare: async (engine) => {
      // Its password is changed by the contract, too.
      await world.run(`ALTER ROLE plain PASSWORD 'plain-pw'`);
      // It writes many connections, and asks few databases.
      const user = { username: 'plain', password: 'plain-pw', verify_connection: false };
      await engine.update('config/plain', { ...world.connection, ...user });
      await engine.update('roles/plain', { db_name: 'plain', creation_statements: CREATE });
    },
    // A name is either that of a role or of a static role: what these answer is shown below.
    unanswered: [
      'import/config/:name',
      'import/static-roles/:name',
      'static-roles',
      'static-creds/:name',
      'rotate-role/:name',
    ],
  });

  it('makes a user who lives as long as the lease', async () => {
    const engine = await world.open();
    const answer = await engine.read('creds/app', {}, { caller: { displayName: 'userpass-ann' } });
    const { username, password } = answer?.data ?? {};
    expect(username).toMatch(/^v-userpass-app-[0-9A-Za-z]{20}-\d{10}$/);
    expect(await world.letsIn(username, password)).toBe(true);
    expect(answer?.secret).toMatchObject({ ttlSeconds: 3600, maxTtlSeconds: 14_400, renewable: true });
    const end = `SELECT round(extract(epoch FROM rolvaliduntil)) AS end FROM pg_roles WHERE rolname = '${String(username)}'`;
    const nowSeconds = Math.floor(engine.clock.nowMs() / 1000);
    expect(await world.run(end)).toEqual([{ end: String(nowSeconds + 3605) }]);
    expect(await engine.renew(answer, 7200)).toMatchObject({ ttlSeconds: 7200 });
    expect(await world.run(end)).toEqual([{ end: String(nowSeconds + 7205) }]);
    expect(await engine.renew(answer, 0)).toMatchObject({ ttlSeconds: 3600 });
    expect(await world.run(end)).toEqual([{ end: String(nowSeconds + 3605) }]);
    // The mount's default, and no more than the role's maximum.
    await engine.update('roles/app', { default_ttl: 0 });
    expect(await engine.renew(answer, 0)).toMatchObject({ ttlSeconds: 14_400 });
    await engine.revoke(answer);
    expect(await world.letsIn(username, password)).toBe(false);
    expect([...(await engine.stored()).keys()]).toEqual(['config/pg', 'fallback-credentials/pg', 'role/app']);
  });

  it('lets a user expire with the ttl of its read, unless others share it', async () => {
    const engine = await world.open();
    const nowSeconds = Math.floor(engine.clock.nowMs() / 1000);
    async function lifetimes(): Promise<readonly unknown[]> {
      const response = await engine.read('creds/app', { ttl: '5m' }, { caller: { entityId: 'shop' } });
      const name = String(response?.data?.username);
      const [row] = await world.run(`SELECT rolvaliduntil AS end FROM pg_roles WHERE rolname = '${name}'`);
      return [response?.secret?.ttlSeconds, Math.floor(Number(row?.end) / 1000) - nowSeconds];
    }
    expect(await lifetimes()).toEqual([300, 305]);
    await engine.update('roles/app', { share_per_entity: true });
    expect(await lifetimes()).toEqual([300, 4 * 3600 + 5]);
  });

  it('makes one user for one answer, though the handler runs again', async () => {
    const engine = await world.open({ conflicts: true });
    await engine.update('roles/once', { db_name: 'pg', creation_statements: CREATE });
    await Promise.all(Array.from({ length: 6 }, () => engine.read('creds/once')));
    expect(await world.rolesLike('v-token-once-%')).toHaveLength(6);
  });

  it('makes one user for the replicas of a service, where the role says so', async () => {
    const engine = await world.open({ conflicts: true });
    await engine.update('roles/team', {
      db_name: 'pg',
      creation_statements: CREATE,
      default_ttl: '1h',
      max_ttl: '4h',
      share_per_entity: true,
    });
    const answers = await Promise.all(
      Array.from({ length: 20 }, () => engine.read('creds/team', {}, { caller: { entityId: 'shop' } })),
    );
    const [{ username, password } = {}] = answers.map((answer) => answer?.data);
    expect(await world.rolesLike('v-token-team-%')).toEqual([username]);
    const [last, ...others] = answers;
    const end = `SELECT round(extract(epoch FROM rolvaliduntil)) AS end FROM pg_roles WHERE rolname = '${String(username)}'`;
    const nowSeconds = Math.floor(engine.clock.nowMs() / 1000);
    // Each may be renewed until then, and none shortens the time of the others.
    expect(await world.run(end)).toEqual([{ end: String(nowSeconds + 4 * 3600 + 5) }]);
    expect(await engine.renew(last, 60)).toMatchObject({ ttlSeconds: 60 });
    expect(await world.run(end)).toEqual([{ end: String(nowSeconds + 4 * 3600 + 5) }]);
    await Promise.all(others.map((answer) => engine.revoke(answer)));
    expect(await world.letsIn(username, password)).toBe(true);
    await engine.revoke(last);
    expect(await world.rolesLike('v-token-team-%')).toEqual([]);
    expect([...(await engine.stored()).keys()]).toEqual([
      'config/pg',
      'fallback-credentials/pg',
      'role/app',
      'role/team',
    ]);
  });

  it('makes names by templates, passwords by policies, and no statement of what a client is called', async () => {
    const engine = await world.open();
    await engine.update('config/pg', { username_template: '{{.DisplayName}}-{{.RoleName}}', password_policy: 'long' });
    const answer = await engine.read('creds/app', {}, { caller: { displayName: `o'x"; DROP\\ $$` } });
    expect(answer?.data).toMatchObject({
      username: 'o_x__ DROP_ __-app',
      password: expect.stringMatching(/^long-/) as unknown,
    });
    await engine.update('roles/app', { credential_config: { password_policy: 'own' } });
    expect((await engine.read('creds/app'))?.data?.password).toMatch(/^own-/);
    const long = await engine.read('creds/app', {}, { caller: { displayName: 'é'.repeat(100) } });
    expect(long?.data?.username).toBe('é'.repeat(31));
    expect(await world.letsIn(long?.data?.username, long?.data?.password)).toBe(true);
    await engine.revoke(long);
    expect(await world.rolesLike('é%')).toEqual([]);
  });

  it('lets roles in that the connection allows', async () => {
    const engine = await world.open();
    const allows = async (patterns: string): Promise<boolean> => {
      await engine.update('config/pg', { allowed_roles: patterns });
      try {
        await engine.read('creds/app');
        return true;
      } catch (error) {
        expect(String(error)).toContain('"app" is not an allowed role');
        return false;
      }
    };
    for (const patterns of ['app', 'x,app', '*', 'a*', '*p', '*p*'])
      expect([patterns, await allows(patterns)]).toEqual([patterns, true]);
    for (const patterns of ['', 'ap', 'application', 'b*', '*a', '*x*'])
      expect([patterns, await allows(patterns)]).toEqual([patterns, false]);
  });

  it('does nothing more for a role that the connection allows no more', async () => {
    const engine = await world.open();
    await engine.update('roles/app', { share_per_entity: true });
    const ann = { caller: { entityId: 'ann' } };
    const answer = await engine.read('creds/app', {}, ann);
    await engine.update('config/pg', { allowed_roles: 'other' });
    await expect(engine.read('creds/app', {}, ann)).rejects.toThrow('is not an allowed role');
    const statement = 'CREATE ROLE "of the writer"';
    await engine.update('roles/app', { renew_statements: statement, revocation_statements: statement });
    await expect(engine.renew(answer, 60)).rejects.toThrow('is not an allowed role');
    await engine.revoke(answer);
    expect(await world.rolesLike('of the writer')).toEqual([]);
  });

  it('changes the password of a static role, now, at its time, and by hand', async () => {
    const engine = await world.open();
    await engine.update('static-roles/clerk', { db_name: 'pg', username: 'clerk', rotation_period: '1h' });
    const read = async (): Promise<string> => String((await engine.read('static-creds/clerk'))?.data?.password);
    const first = await read();
    expect(await world.letsIn('clerk', first)).toBe(true);
    await engine.update('rotate-role/clerk');
    const second = await read();
    expect(second).not.toBe(first);
    expect(await world.letsIn('clerk', second)).toBe(true);
    const told = { type: 'database/rotate', path: 'rotate-role/clerk', dataPath: 'static-creds/clerk', modified: true };
    expect(await engine.events()).toContainEqual({ ...told, details: { name: 'clerk' } });
    await engine.clock.advance(3_599_000);
    expect(await read()).toBe(second);
    await engine.clock.advance(1000);
    await until(async () => (await read()) !== second);
    expect(await world.letsIn('clerk', await read())).toBe(true);
  });

  it('changes the password of a static role no later after a clock was ahead', async () => {
    const engine = await world.open();
    await engine.update('static-roles/early', { db_name: 'pg', username: 'clerk', rotation_period: '1h' });
    const password = async (): Promise<unknown> => (await engine.read('static-creds/early'))?.data?.password;
    const before = await password();
    await engine.mount.transact(async (view) => {
      const role = await staticRoles.get(view, 'early');
      const nextChangeMs = engine.clock.nowMs() + 365 * 24 * 3_600_000;
      if (role) staticRoles.put(view, 'early', { ...role, nextChangeMs });
    });
    expect((await engine.read('static-creds/early'))?.data).toMatchObject({ password: before, ttl: 3600 });
    await engine.update('static-roles/early', { rotation_period: '1h' });
    await engine.clock.advance(3_601_000);
    await until(async () => (await password()) !== before);
  });

  it('waits for the next time of a schedule where it missed the window of one', async () => {
    const engine = await world.open();
    const schedule = { rotation_schedule: '0 3 * * *', rotation_window: 3600 };
    await engine.update('static-roles/nightly', { db_name: 'pg', username: 'clerk', ...schedule });
    const before = (await engine.read('static-creds/nightly'))?.data;
    expect(before).toMatchObject(schedule);
    await engine.withType((type, own) => {
      const task = type.taskTypes?.find(({ kind }) => kind === 'static-role');
      const dueMs = engine.clock.nowMs() - 3_601_000;
      return task?.run(own, 'nightly', { dueMs, attempt: 4, signal: new AbortController().signal });
    });
    expect((await engine.read('static-creds/nightly'))?.data).toEqual(before);
  });

  it('leaves the password of a new static role alone where it is told to', async () => {
    const engine = await world.open();
    await world.run(`CREATE ROLE quiet LOGIN PASSWORD 'quiet-pw'`);
    const role = { db_name: 'pg', username: 'quiet', rotation_period: '1h' };
    await engine.update('static-roles/quiet', { ...role, skip_import_rotation: true });
    expect(await world.letsIn('quiet', 'quiet-pw')).toBe(true);
    await expect(engine.read('static-creds/quiet')).rejects.toThrow('write rotate-role/quiet');
    await engine.clock.advance(1_800_000);
    await engine.update('static-roles/quiet', { password: 'quiet-pw' });
    expect((await engine.read('static-creds/quiet'))?.data).toMatchObject({ password: 'quiet-pw', ttl: 1800 });
    for (const skip_import_rotation of [false, true]) {
      await engine.update('static-roles/quiet', { skip_import_rotation });
      expect((await engine.read('static-roles/quiet'))?.data).toMatchObject({ skip_import_rotation });
    }
    expect(await world.letsIn('quiet', 'quiet-pw')).toBe(true);
  });

  it('has users change their own passwords where it has no user of its own', async () => {
    const engine = await world.open();
    await world.run(`CREATE ROLE free LOGIN PASSWORD 'free-pw'`);
    const { username: _, password: __, ...connection } = world.connection;
    expect([_, __]).toHaveLength(2);
    await engine.update('config/rootless', { ...connection, self_managed: true });
    const role = { db_name: 'rootless', username: 'free', rotation_period: '1h' };
    await expect(engine.update('static-roles/free', role)).rejects.toThrow('password is required');
    await engine.update('static-roles/free', { ...role, self_managed_password: 'free-pw' });
    await engine.update('rotate-role/free');
    const { password } = (await engine.read('static-creds/free'))?.data ?? {};
    expect(await world.letsIn('free', 'free-pw')).toBe(false);
    expect(await world.letsIn('free', password)).toBe(true);
  });

  it.each([
    ['ordinary', {}],
    ['rootless', { username: '', password: '', self_managed: true }],
  ])('keeps a rotated password when the write of a role is repeated: %s', async (name, settings) => {
    const engine = await world.open();
    await world.run(`CREATE ROLE ${name} LOGIN PASSWORD 'first'`);
    await engine.update(`config/${name}`, { ...world.connection, ...settings });
    const role = { db_name: name, username: name, password: 'first', rotation_period: '1h' };
    const served = async () => (await engine.read('static-creds/twice'))?.data;
    await engine.update('static-roles/twice', role);
    const password = (await served())?.password;
    await engine.update('static-roles/twice', { ...role, rotation_period: '2h' });
    expect(String(engine.warnings)).toContain('password was not stored');
    expect(await served()).toMatchObject({ password, rotation_period: 7200 });

    await world.run(`ALTER ROLE ${name} PASSWORD 'reset'`);
    const mistyped = engine.update('static-roles/twice', { password: 'mistyped', rotation_period: '3h' });
    await expect(mistyped).rejects.toThrow('Omit password, or set a new one with rotate-role');
    expect(await served()).toMatchObject({ password, rotation_period: 7200 });
    await engine.update('static-roles/twice', { password: 'reset' });
    expect(await served()).toMatchObject({ password: 'reset' });
  });

  it('keeps a password that a failed rotation has set at a new address', async () => {
    const engine = await world.open();
    await world.run(`CREATE ROLE halfway LOGIN PASSWORD 'first'`);
    await engine.update('static-roles/halfway', { db_name: 'pg', username: 'halfway', rotation_period: '1h' });
    const failing = [`ALTER ROLE "{{name}}" PASSWORD '{{password}}'`, 'COMMIT', 'SELECT 1 / 0'];
    await engine.update('static-roles/halfway', { rotation_statements: failing });
    const url = String(world.connection.connection_url).replace('127.0.0.1', 'localhost');
    await engine.update('config/pg', { ...world.connection, connection_url: url });
    await expect(engine.update('rotate-role/halfway')).rejects.toThrow('division by zero');
    await until(async () => {
      await engine.clock.advance(1000);
      return world.letsIn('halfway', (await engine.read('static-creds/halfway'))?.data?.password);
    });
  });

  it("sends a role's password to no new server when a rotation there fails", async () => {
    const engine = await world.open();
    await world.run(`CREATE ROLE mover LOGIN PASSWORD 'mover-pw'; CREATE SEQUENCE attempts`);
    // Counts how often the server receives the current password, and then fails.
    const failing = `SELECT CASE WHEN '{{password}}' = 'mover-pw' THEN nextval('attempts') END; SELECT 1 / 0`;
    const role = { db_name: 'pg', username: 'mover', password: 'mover-pw', rotation_period: '1h' };
    await engine.update('static-roles/mover', { ...role, skip_import_rotation: true, rotation_statements: [failing] });
    await expect(engine.update('rotate-role/mover')).rejects.toThrow('division by zero');
    const url = String(world.connection.connection_url).replace('127.0.0.1', 'localhost');
    await engine.update('config/pg', { ...world.connection, connection_url: url });
    await expect(engine.update('rotate-role/mover')).rejects.toThrow('division by zero');
    await expect(world.run(`DO $$ BEGIN RAISE 'received %', nextval('attempts') - 1; END $$`)).rejects.toThrow(
      'received 1',
    );
  });

  it('changes its own password, which nobody sees, by hand and at its time', async () => {
    const engine = await world.open();
    await world.run(`CREATE ROLE rooted SUPERUSER LOGIN PASSWORD 'first-pw'`);
    const waiting = { password: '', verify_connection: false, rotation_schedule: '0 * * * *', rotation_window: 10 };
    await engine.update('config/pg', waiting);
    expect(String(engine.warnings)).toContain('there is no credential to rotate');
    await engine.update('config/pg', { username: 'rooted', password: 'first-pw', rotation_period: '1h' });
    await engine.update('rotate-root/pg');
    expect(await world.letsIn('rooted', 'first-pw')).toBe(false);
    await engine.read('creds/app');
    expect(JSON.stringify((await engine.read('config/pg'))?.data)).not.toContain('default-');
    const stored = async (): Promise<string | undefined> => (await engine.stored()).get('config/pg');
    const before = await stored();
    await engine.clock.advance(1_800_000);
    // The same settings again, as tools write them each hour: the time stays.
    await engine.update('config/pg', { rotation_period: '1h' });
    await engine.clock.advance(1_801_000);
    await until(async () => (await stored()) !== before && !(await stored())?.includes('nextPassword'));
    await engine.read('creds/app');
  });

  it('opens connections again, one or all of a kind', async () => {
    const engine = await world.open();
    await engine.update('reset/pg');
    expect((await engine.update('reload/postgresql-database-plugin'))?.data).toEqual({ connections: ['pg'], count: 1 });
    expect((await engine.update('reload/other'))?.data).toEqual({ connections: [], count: 0 });
  });

  it('says whether a database lets the user of a connection in, now', async () => {
    const engine = await world.open();
    await world.run(`CREATE ROLE doorman LOGIN PASSWORD 'doorman-pw'`);
    await engine.update('config/door', { ...world.connection, username: 'doorman', password: 'doorman-pw' });
    await engine.update('check/door');
    await world.run(`ALTER ROLE doorman NOLOGIN`);
    await expect(engine.update('check/door')).rejects.toMatchObject({
      status: 500,
      clientTexts: [expect.stringContaining('not permitted to log in')],
    });
    await expect(engine.update('check/none')).rejects.toMatchObject({ status: 400 });
    await engine.update('config/own', { ...world.connection, username: '', password: '', self_managed: true });
    await expect(engine.update('check/own')).rejects.toMatchObject({ status: 400 });
  });
});
