import type { OpenEngine } from '@coffer/testing';
import { until } from '@coffer/testing';
import { connections } from './connection.ts';
import { LATEST_MS } from './driver/database-driver.ts';
import { CREATE, EngineWorld } from './engine-world.fixture.ts';
import { staticRoles } from './static-role.ts';
import { takingOver } from './static-roles.path.ts';
import { makingUser } from './user.ts';

const wait = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

describe('the database engine, when something goes wrong', () => {
  let world: EngineWorld;
  beforeAll(async () => {
    world = await EngineWorld.start();
  });
  afterAll(() => world.close());

  it('leaves no user behind when the node loses the lead between the database and the lease', async () => {
    const engine = await world.open();
    await engine.update('roles/lost', { db_name: 'pg', creation_statements: `${CREATE}; SELECT pg_sleep(0.5)` });
    const asked = engine.read('creds/lost');
    const failed = expect(asked).rejects.toThrow();
    await wait(200);
    const next = await engine.takenOver();
    // The former node goes on outside: the user comes to be after the first undoing.
    await next.clock.advance(0);
    await failed;
    await until(async () => (await world.rolesLike('v-token-lost-%')).length === 1);
    await next.clock.advance(20_000);
    await until(async () => (await world.rolesLike('v-token-lost-%')).length === 0);
    await next.close();
  });

  it('takes no user away from somebody else who has the same name', async () => {
    const engine = await world.open();
    await engine.update('config/pg', { username_template: 'fixed-{{.RoleName}}' });
    const first = await engine.read('creds/app');
    await expect(engine.read('creds/app')).rejects.toThrow('that user already exists');
    await engine.clock.advance(90_000);
    await wait(200);
    expect(await world.rolesLike('fixed-app')).toEqual(['fixed-app']);
    // As after a crash: nobody knows any more that the database refused the second.
    await engine.withType((type, own) => {
      const undo = type.intentTypes?.find(({ kind }) => kind === 'user')?.undo;
      const begun = { ...first?.secret?.internal, id: 'other', rollbackStatements: [], begunMs: 0 };
      return undo?.(own, begun, new AbortController().signal);
    });
    expect(await world.rolesLike('fixed-app')).toEqual(['fixed-app']);
    await engine.revoke(first);
    expect(await world.rolesLike('fixed-app')).toEqual([]);
    // Nor does the name spare the next one that is to be undone.
    expect([...(await engine.stored()).keys()]).toEqual(['config/pg', 'fallback-credentials/pg', 'role/app']);
    const both = await Promise.allSettled([engine.read('creds/app'), engine.read('creds/app')]);
    expect(both.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
    await engine.clock.advance(90_000);
    await wait(200);
    expect(await world.rolesLike('fixed-app')).toEqual(['fixed-app']);
  });

  it('keeps a user whose lease is not yet stored when an earlier attempt of its name is rolled back', async () => {
    const engine = await world.open();
    await engine.update('config/pg', { username_template: 'racing' });
    const earlier = { id: 'earlier', username: 'racing', role: 'app', dbName: 'pg', mayComeAgain: true };
    const begun = await makingUser.record(engine.mount, {
      ...earlier,
      revocationStatements: [],
      rollbackStatements: [],
    });
    begun.abandon({ mayStillHappen: true });
    await engine.idle();
    const answer = await engine.withSlowCommit(LATEST_MS + 1000, () => engine.read('creds/app'));
    await engine.idle();
    expect(await world.letsIn('racing', answer?.data?.password)).toBe(true);
  });

  it('does not let a rollback on one connection wait for the same username on another', () => {
    const user = { username: 'app', dbName: 'one' };
    for (const { resource } of [makingUser, takingOver])
      expect(resource?.(user)).not.toBe(resource?.({ ...user, dbName: 'two' }));
  });

  it('leaves the next user of a name alone when the lease of the former one ends', async () => {
    const engine = await world.open();
    await engine.update('config/pg', { username_template: 'next-{{.RoleName}}' });
    const former = await engine.read('creds/app');
    await world.run('DROP ROLE "next-app"');
    const next = await engine.read('creds/app');
    await engine.revoke(former);
    expect(await world.rolesLike('next-app')).toEqual(['next-app']);
    await engine.revoke(next);
    expect(await world.rolesLike('next-app')).toEqual([]);
  });

  it('revokes users whose role is gone, and renews them no more', async () => {
    const engine = await world.open();
    const answer = await engine.read('creds/app');
    await engine.delete('roles/app');
    await expect(engine.renew(answer, 60)).rejects.toThrow('could not find role with name "app"');
    await engine.revoke(answer);
    expect(await world.rolesLike(String(answer?.data?.username))).toEqual([]);
  });

  it('revokes users where they are, though their role makes others elsewhere by now', async () => {
    const engine = await world.open();
    const answer = await engine.read('creds/app');
    await engine.update('roles/app', { db_name: 'elsewhere' });
    await engine.renew(answer, 60);
    await engine.revoke(answer);
    expect(await world.rolesLike(String(answer?.data?.username))).toEqual([]);
  });

  it('issues nothing with a deleted connection, and revokes once it is there again', async () => {
    const engine = await world.open();
    const answer = await engine.read('creds/app');
    await engine.delete('config/pg');
    const missing = 'failed to find entry for connection with name: "pg"';
    await expect(engine.read('creds/app')).rejects.toMatchObject({ status: 400, clientTexts: [missing] });
    await engine.update('config/pg', world.connection);
    await engine.revoke(answer);
    expect(await world.rolesLike(String(answer?.data?.username))).toEqual([]);
  });

  it('says that a database is away, and what it was asked for', async () => {
    const engine = await world.open();
    const away = { ...world.connection, connection_url: world.url.replace(/:\d+\//, ':1/') };
    await expect(engine.update('config/pg', away)).rejects.toMatchObject({ status: 400 });
    await engine.update('config/pg', { ...away, verify_connection: false });
    await expect(engine.read('creds/app')).rejects.toMatchObject({
      code: 'outside-failed',
      status: 500,
      clientTexts: [
        'failed to connect to 127.0.0.1:1 as "steward", database "postgres": connect ECONNREFUSED 127.0.0.1:1',
      ],
    });
  });

  it('gives up a database that does not answer', async () => {
    const engine = await world.open();
    await engine.update('reset/pg');
    await engine.update('config/pg', { max_open_connections: 1 });
    world.server.program.signal('SIGSTOP');
    try {
      const asked = expect(engine.read('creds/app')).rejects.toMatchObject({
        status: 500,
        clientTexts: ['no response within 20 s'],
      });
      await wait(200);
      await engine.clock.advance(20_000);
      await asked;
    } finally {
      world.server.program.signal('SIGCONT');
    }
    await engine.read('creds/app');
  });

  it('leaves nothing of statements that fail half-way', async () => {
    const engine = await world.open();
    await world.run('CREATE TABLE undone (name text)');
    await engine.update('roles/half', {
      db_name: 'pg',
      creation_statements: [CREATE, 'GRANT nothing TO "{{name}}"'],
      revocation_statements: `INSERT INTO undone VALUES ('{{name}}')`,
    });
    await expect(engine.read('creds/half')).rejects.toMatchObject({
      status: 400,
      clientTexts: ['failed to execute query: ERROR: role "nothing" does not exist (SQLSTATE 42704)'],
    });
    expect(await world.rolesLike('v-token-half-%')).toEqual([]);
    // Where nothing was made, nothing is undone: the name may be somebody else's.
    await engine.clock.advance(1000);
    await wait(200);
    expect(await world.run('SELECT * FROM undone')).toEqual([]);
    // An operator who commits in between gets rid of the first half all the same.
    const halves = [`${CREATE}; COMMIT`, 'GRANT nothing TO "{{name}}"'];
    await engine.update('roles/half', { creation_statements: halves, revocation_statements: '' });
    await expect(engine.read('creds/half')).rejects.toThrow('role "nothing" does not exist');
    await engine.clock.advance(1000);
    await until(async () => (await world.rolesLike('v-token-half-%')).length === 0);
    await engine.update('roles/half', { creation_statements: '' });
    await expect(engine.read('creds/half')).rejects.toThrow('empty creation statements');
    await engine.update('config/pg', { password_policy: 'missing' });
    await expect(engine.read('creds/app')).rejects.toThrow('no password policy found');
  });

  const passwordOf = async (engine: OpenEngine, name: string): Promise<unknown> =>
    (await engine.read(`static-creds/${name}`))?.data?.password;

  it('finishes the rotation of a static role that another node began', async () => {
    const engine = await world.open();
    await world.run(`CREATE ROLE half_way LOGIN PASSWORD 'x'`);
    const slow = `ALTER ROLE "{{name}}" PASSWORD '{{password}}'; SELECT pg_sleep(0.3)`;
    const role = { db_name: 'pg', username: 'half_way', rotation_period: '24h', rotation_statements: slow };
    await engine.update('static-roles/half', role);
    const before = await passwordOf(engine, 'half');
    const failed = expect(engine.update('rotate-role/half')).rejects.toThrow();
    await wait(150);
    const next = await engine.takenOver();
    await failed;
    await next.clock.advance(0);
    await until(async () => (await passwordOf(next, 'half')) !== before);
    expect(await world.letsIn('half_way', await passwordOf(next, 'half'))).toBe(true);
    await next.close();
  });

  it('gets in by the new password when a node died before it was stored', async () => {
    const engine = await world.open();
    await world.run(`CREATE ROLE torn SUPERUSER LOGIN PASSWORD 'torn-pw'`);
    const slow = `ALTER ROLE "{{name}}" PASSWORD '{{password}}'; SELECT pg_sleep(0.3)`;
    await engine.update('config/pg', { username: 'torn', password: 'torn-pw', root_rotation_statements: slow });
    const failed = expect(engine.update('rotate-root/pg')).rejects.toThrow();
    await wait(150);
    const next = await engine.takenOver();
    await failed;
    expect(await world.letsIn('torn', 'torn-pw')).toBe(false);
    await next.read('creds/app');
    await next.clock.advance(0);
    await until(async () => !(await next.stored()).get('config/pg')?.includes('nextPassword'));
    await next.read('creds/app');
    await next.close();
  });

  it('goes on where the database has the next password already, and refuses it for that', async () => {
    const engine = await world.open();
    await world.run(`CREATE ROLE strict LOGIN PASSWORD 'x'; CREATE ROLE chief SUPERUSER LOGIN PASSWORD 'chief-pw'`);
    await world.run('CREATE TABLE used (password text PRIMARY KEY)');
    const once = `INSERT INTO used VALUES ('{{password}}'); ALTER ROLE "{{username}}" PASSWORD '{{password}}'`;
    await engine.update('config/pg', { username: 'chief', password: 'chief-pw', root_rotation_statements: once });
    await engine.update('rotate-root/pg');
    const role = { db_name: 'pg', username: 'strict', rotation_period: '24h', rotation_statements: once };
    await engine.update('static-roles/strict', role);
    const before = [...(await engine.stored())];
    const present = String(await passwordOf(engine, 'strict'));
    // As after changes whose answers were lost.
    await engine.mount.transact(async (view) => {
      const [own, clerk] = [await connections.get(view, 'pg'), await staticRoles.get(view, 'strict')];
      if (!own || !clerk) return;
      const details = { ...own.details, password: 'chief-pw' };
      connections.put(view, 'pg', { ...own, details, nextPassword: own.details.password });
      staticRoles.put(view, 'strict', { ...clerk, password: 'former', nextPassword: present });
    });
    await engine.update('rotate-role/strict');
    await engine.update('rotate-root/pg');
    expect([...(await engine.stored())]).toEqual(before);
  });

  it('gives no user the password of another who was named meanwhile', async () => {
    const engine = await world.open();
    await world.run(`CREATE ROLE former SUPERUSER LOGIN PASSWORD 'former-pw'`);
    const slow = `ALTER ROLE "{{name}}" PASSWORD '{{password}}'; SELECT pg_sleep(0.5)`;
    await engine.update('config/pg', { username: 'former', password: 'former-pw', root_rotation_statements: slow });
    const rotated = engine.update('rotate-root/pg');
    await wait(150);
    await engine.update('config/pg', world.connection);
    await rotated;
    await engine.read('creds/app');
  });

  it.each([
    ['sets none', 'SELECT 1'],
    ['sets another', `ALTER ROLE "{{name}}" PASSWORD '{{password}}-typo'`],
  ])('keeps the old root password where the rotation statement %s', async (username, statement) => {
    const engine = await world.open();
    await world.run(`CREATE ROLE "${username}" CREATEROLE LOGIN PASSWORD 'old-pw'`);
    const login = { username, password: 'old-pw', max_idle_connections: -1 };
    await engine.update('config/pg', { ...login, root_rotation_statements: statement });
    await expect(engine.update('rotate-root/pg')).rejects.toMatchObject({
      status: 400,
      message: expect.stringContaining('the old password was restored') as string,
    });
    expect(await world.letsIn(username, 'old-pw')).toBe(true);
    expect((await connections.get(engine.mount.view, 'pg'))?.nextPassword).toBeUndefined();
    await engine.read('creds/app');
  });

  it('keeps both root passwords while neither can be verified, also when the same URL is written', async () => {
    const engine = await world.open();
    await world.run(`CREATE ROLE barred SUPERUSER LOGIN PASSWORD 'barred-pw'`);
    const root_rotation_statements = `ALTER ROLE "{{name}}" NOLOGIN PASSWORD '{{password}}'`;
    await engine.update('config/pg', { username: 'barred', password: 'barred-pw', root_rotation_statements });
    await expect(engine.update('rotate-root/pg')).rejects.toMatchObject({ status: 500 });
    const { details, nextPassword = '' } = (await connections.get(engine.mount.view, 'pg')) ?? {};
    expect(details?.password).toBe('barred-pw');
    await world.run(`ALTER ROLE barred LOGIN PASSWORD '${nextPassword}'`);
    await engine.update('config/pg', { connection_url: world.url, username: 'barred' });
    await engine.read('creds/app');
  });

  it('changes no password that it could not use', async () => {
    const engine = await world.open();
    const written = world.url.replace('{{username}}:{{password}}', 'steward:steward-pw');
    await engine.update('config/pg', { connection_url: written });
    const refused = 'connection_url has no {{password}}';
    await expect(engine.update('rotate-root/pg')).rejects.toThrow(refused);
    await expect(engine.update('config/pg', { rotation_period: '24h' })).rejects.toThrow(refused);
  });

  it('keeps the password that is where the database refuses the new one', async () => {
    const engine = await world.open();
    await world.run(`CREATE ROLE firm LOGIN PASSWORD 'x'`);
    await engine.update('static-roles/firm', { db_name: 'pg', username: 'firm', rotation_period: '24h' });
    const before = [...(await engine.stored())];
    await world.run('ALTER ROLE firm RENAME TO firmer');
    await expect(engine.update('rotate-role/firm')).rejects.toThrow('role "firm" does not exist (SQLSTATE 42704)');
    expect([...(await engine.stored())]).toEqual(before);
  });

  it('loses no password where statements that are committed set it, and one behind them is refused', async () => {
    const engine = await world.open();
    await world.run(`CREATE ROLE halved SUPERUSER LOGIN PASSWORD 'halved-pw'; CREATE ROLE clerk LOGIN PASSWORD 'x'`);
    const halves = [`ALTER ROLE "{{name}}" PASSWORD '{{password}}'; COMMIT`, 'GRANT nothing TO "{{name}}"'];
    const static_ = { db_name: 'pg', username: 'clerk', rotation_period: '24h' };
    await engine.update('static-roles/clerk', static_);
    await engine.update('static-roles/clerk', { rotation_statements: halves });
    await expect(engine.update('rotate-role/clerk')).rejects.toThrow('role "nothing" does not exist');
    expect(await world.letsIn('clerk', await passwordOf(engine, 'clerk'))).toBe(true);
    const login = { username: 'halved', password: 'halved-pw', root_rotation_statements: halves };
    await engine.update('config/pg', login);
    await expect(engine.update('rotate-root/pg')).rejects.toThrow('role "nothing" does not exist');
    await engine.update('check/pg');
  });

  it('says of a database that takes no changes for now that the request may be repeated', async () => {
    const engine = await world.open();
    await world.run('ALTER ROLE steward SET default_transaction_read_only = on');
    try {
      await engine.update('reset/pg');
      const asked = engine.read('creds/app');
      await expect(asked).rejects.toMatchObject({ status: 500, message: expect.stringContaining('25006') as string });
    } finally {
      await world.run('ALTER ROLE steward RESET default_transaction_read_only');
      await engine.update('reset/pg');
    }
    await engine.read('creds/app');
  });
});
