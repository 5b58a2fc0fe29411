import { credentials } from './role-kinds.ts';
import { ManualClock, until } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { EngineWorld } from './engine-world.fixture.ts';
import { staticRoles } from './static-role.ts';
import { staticPassword } from './static-rotation.ts';

const HOUR_MS = 3_600_000;
const ROLE = 'static-roles/shop';
const ALTER = `ALTER ROLE "{{name}}" PASSWORD '{{password}}'`;

interface Login {
  readonly username: string;
  readonly password: string;
}

let world: EngineWorld;
let engine: OpenEngine;
let sets = 0;
/** Three users of the current test, whose password is `initial`. */
let [a, b, c] = ['', '', ''];

beforeAll(async () => {
  world = await EngineWorld.start();
});
afterAll(() => world.close());
beforeEach(async () => {
  sets++;
  [a, b, c] = [`a${String(sets)}`, `b${String(sets)}`, `c${String(sets)}`];
  for (const name of [a, b, c]) await world.run(`CREATE ROLE ${name} LOGIN PASSWORD 'initial'`);
  engine = await world.open({ clock: new ManualClock(Date.UTC(2030, 0, 1)) });
});

const create = (more = {}): Promise<unknown> =>
  engine.update(ROLE, { db_name: 'pg', username: a, alternate_username: b, rotation_period: '1h', ...more });
const served = async (): Promise<Login> => (await engine.read('static-creds/shop'))?.data as unknown as Login;
const works = ({ username, password }: Login): Promise<boolean> => world.letsIn(username, password);
const hasInitial = (username: string): Promise<boolean> => works({ username, password: 'initial' });
const rotations = async (): Promise<number> =>
  (await engine.events()).filter(({ type }) => type === 'database/rotate').length;
const isPending = async (): Promise<boolean> =>
  (await staticRoles.get(engine.mount.view, 'shop'))?.nextPassword !== undefined;

async function rotate(force = true): Promise<Login> {
  await engine.update('rotate-role/shop', { force });
  return served();
}

async function pass(ms: number): Promise<void> {
  await engine.clock.advance(ms);
  await engine.idle();
}

/** Makes rotations wait in the database until the returned function is called. */
async function holdRotations(): Promise<() => Promise<unknown>> {
  await engine.update(ROLE, { rotation_statements: ['SELECT pg_advisory_xact_lock(1)', ALTER] });
  await world.run('SELECT pg_advisory_lock(1)');
  return () => world.run('SELECT pg_advisory_unlock(1)');
}

describe('a rotation of alternating users', () => {
  it('serves the other user, and ends only the credential before the former one', async () => {
    await create();
    expect([await hasInitial(a), await hasInitial(b)]).toEqual([false, false]);
    const first = await served();
    await engine.update('rotate-role/shop');
    expect(engine.warnings).toEqual([expect.stringContaining(`"${a}" stays valid until the next rotation`)]);
    const second = await served();
    expect([first.username, second.username, await works(first), await works(second)]).toEqual([a, b, true, true]);
    await pass(HOUR_MS);
    const third = await served();
    expect([third.username, await works(first), await works(second), await works(third)]).toEqual([
      a,
      false,
      true,
      true,
    ]);
    expect(Object.keys(third).sort()).toEqual([
      'last_vault_rotation',
      'password',
      'rotation_period',
      'ttl',
      'username',
    ]);
  });

  it('leaves the configured names as they are, so that the same write changes nothing', async () => {
    await create();
    const login = await rotate();
    await create();
    await engine.update(ROLE, { username: a, rotation_period: '1h' });
    expect((await engine.read(ROLE))?.data).toMatchObject({ username: a, alternate_username: b, active_username: b });
    expect(await served()).toEqual(login);
    await expect(engine.update(ROLE, { username: b })).rejects.toThrow('cannot update static account username');
  });

  it('keeps both passwords with skip_import_rotation, and the first user’s until the second rotation', async () => {
    await create({ skip_import_rotation: true });
    expect([await hasInitial(a), await hasInitial(b)]).toEqual([true, true]);
    expect([await works(await rotate()), await hasInitial(a)]).toEqual([true, true]);
    expect([await works(await rotate()), await hasInitial(a)]).toEqual([true, false]);
  });

  it('leaves a password that revoke_former ends, as incidents and offboardings learn', async () => {
    await create();
    const digests = async (): Promise<readonly string[]> =>
      (await credentials.servedPasswords(engine.mount.view, 'shop'))?.digests ?? [];
    const [leaked] = await digests();
    await rotate();
    expect(await digests()).toContain(leaked);
    await engine.update('rotate-role/shop', { revoke_former: true });
    expect(await digests()).toEqual([expect.stringMatching(/./), '']);
  });

  it('tells an offboarding since when its oldest valid password is served', async () => {
    await create();
    const sinceMs = async () => (await credentials.servedPasswords(engine.mount.view, 'shop'))?.sinceMs;
    const createdMs = await sinceMs();
    await engine.clock.advance(1000);
    const firstRotationMs = engine.clock.nowMs();
    await rotate();
    expect(await sinceMs()).toBe(createdMs);
    await engine.clock.advance(1000);
    await rotate();
    expect(await sinceMs()).toBe(firstRotationMs);
  });

  it('keeps the served user while the idle one may not log in', async () => {
    await create();
    const first = await served();
    await world.run(`ALTER ROLE ${b} NOLOGIN`);
    await expect(rotate()).rejects.toThrow(`"${b}" cannot log in`);
    expect([await served(), await works(first)]).toEqual([first, true]);
    await engine.update('rotate-role/shop', { revoke_former: true });
    expect([await works(first), await works(await served())]).toEqual([false, true]);
    await world.run(`ALTER ROLE ${b} LOGIN`);
    const second = await rotate();
    expect([second.username, await works(second)]).toEqual([b, true]);
  });

  it('happens once for many missed periods', async () => {
    await create();
    const first = await served();
    await engine.clock.leap(10 * HOUR_MS);
    await engine.idle();
    await pass(1000);
    expect([await rotations(), await works(first)]).toEqual([1, true]);
  });

  it('skips a scheduled time that follows a late rotation closely', async () => {
    await create({ rotation_period: 0, rotation_schedule: '0 * * * *' });
    await pass(HOUR_MS - 10_000);
    await rotate();
    await engine.update(ROLE, {});
    await pass(11_000);
    expect(await rotations()).toBe(1);
    await pass(HOUR_MS);
    await pass(HOUR_MS);
    expect(await rotations()).toBe(3);
  });

  it('is shared by requests and a task that overlap', async () => {
    await create();
    await pass(HOUR_MS - 1000);
    const release = await holdRotations();
    const requests = Promise.all([rotate(false), rotate()]);
    await until(isPending);
    await engine.clock.advance(1005);
    await release();
    await requests;
    await engine.idle();
    expect([await rotations(), (await served()).username]).toEqual([1, b]);
  });

  it('is not repeated by an intent that waited for it', async () => {
    await create();
    const release = await holdRotations();
    const request = rotate();
    await until(isPending);
    const resumed = engine.withType((_, own) =>
      staticPassword.resume?.(own as never, { name: 'shop' }, engine.mount.signal),
    );
    await release();
    await Promise.all([request, resumed]);
    expect(await rotations()).toBe(1);
  });

  it('is finished by the next leader, and not repeated for the retry of its request', async () => {
    await create();
    const first = await served();
    const release = await holdRotations();
    const failed = expect(rotate()).rejects.toThrow();
    await until(isPending);
    engine = await engine.takenOver();
    await release();
    await failed;
    await pass(0);
    await until(async () => !(await isPending()));
    const second = await rotate(false);
    expect([await rotations(), second.username, await works(first), await works(second)]).toEqual([1, b, true, true]);
    expect((await rotate()).username).toBe(a);
    await engine.close();
  });

  it('is finished by the next leader, although a write has lengthened the period meanwhile', async () => {
    await create();
    const release = await holdRotations();
    await engine.clock.advance(HOUR_MS + 5);
    await until(isPending);
    await engine.update(ROLE, { rotation_period: '720h' });
    engine = await engine.takenOver();
    await release();
    await pass(1000);
    expect([await rotations(), await works(await served())]).toEqual([1, true]);
    await engine.close();
  });

  it('keeps both credentials if it fails, and is retried', async () => {
    await create();
    const logins = [await served(), await rotate()];
    await engine.update(ROLE, { rotation_statements: [ALTER, 'SELECT 1/0'] });
    await expect(rotate()).rejects.toThrow('division by zero');
    await pass(HOUR_MS);
    expect([(await served()).username, ...(await Promise.all(logins.map(works)))]).toEqual([b, true, true]);
    await engine.update(ROLE, { rotation_statements: [] });
    await pass(10_000);
    expect([await rotations(), (await served()).username]).toEqual([2, a]);
  });
});

describe('a write of alternate_username', () => {
  it('adds a second user to a role without changing what is served', async () => {
    await create({ alternate_username: '' });
    expect((await engine.read(ROLE))?.data).not.toHaveProperty('alternate_username');
    const first = await served();
    await engine.update(ROLE, { alternate_username: b });
    expect(await served()).toEqual(first);
    expect([(await rotate()).username, await works(first)]).toEqual([b, true]);
  });

  it.each(['removes', 'replaces'])('%s a user only while it is idle, and ends its password', async (action) => {
    const sent = { alternate_username: action === 'removes' ? '' : c };
    await create();
    const leaving = await rotate();
    await expect(engine.update(ROLE, sent)).rejects.toThrow(
      /^alternate_username: .* is being served.*rotate-role\/shop/,
    );
    const staying = await rotate();
    expect(await works(leaving)).toBe(true);
    await engine.update(ROLE, sent);
    expect([await works(leaving), await works(staying), await served()]).toEqual([false, true, staying]);
    expect((await rotate()).username).toBe(action === 'removes' ? a : c);
  });

  it('keeps a user whose password cannot be ended, and removes one that was dropped', async () => {
    await create();
    const leaving = await rotate();
    await rotate();
    const removal = { alternate_username: '', rotation_statements: [ALTER, 'SELECT 1/0'] };
    await expect(engine.update(ROLE, removal)).rejects.toThrow(/^alternate_username: .* could not be replaced/);
    expect([(await engine.read(ROLE))?.data?.alternate_username, await works(leaving)]).toEqual([b, true]);
    await world.run(`DROP ROLE ${b}`);
    await expect(rotate()).rejects.toThrow('does not exist');
    await engine.update(ROLE, { alternate_username: '' });
    expect(String(engine.warnings)).toContain('Remove the user if it exists');
    expect(await works(await rotate())).toBe(true);
  });

  it('does not end the password of a user that an overlapping rotation serves', async () => {
    await create();
    await rotate();
    await rotate();
    const release = await holdRotations();
    const rotation = rotate();
    await until(isPending);
    const removal = expect(engine.update(ROLE, { alternate_username: '' })).rejects.toThrow();
    await release();
    await Promise.all([rotation, removal]);
    expect([(await served()).username, await works(await served())]).toEqual([b, true]);
  });

  it('waits for an unfinished rotation of the only user', async () => {
    await create({ alternate_username: '' });
    const release = await holdRotations();
    const rotation = rotate();
    await until(isPending);
    await expect(engine.update(ROLE, { alternate_username: b })).rejects.toThrow('is unfinished');
    await release();
    await rotation;
    await engine.update(ROLE, { alternate_username: b });
  });

  it('rejects a user who cannot log in where the first one can', async () => {
    await create({ alternate_username: '' });
    await world.run(`ALTER ROLE ${b} NOLOGIN`);
    await expect(engine.update(ROLE, { alternate_username: b })).rejects.toThrow(
      /^alternate_username: .* cannot log in/,
    );
    await world.run(`ALTER ROLE ${b} LOGIN`);
    await engine.update(ROLE, { alternate_username: b });
    expect(engine.warnings).toEqual([]);
  });

  it('rejects a user who cannot log in when the role is created, and leaves the first user alone', async () => {
    await world.run(`ALTER ROLE ${b} NOLOGIN`);
    await expect(create()).rejects.toThrow(/^alternate_username: .* cannot log in.*skip_import_rotation=true/);
    expect([await engine.read(ROLE), await hasInitial(a)]).toEqual([undefined, true]);
    await world.run(`ALTER ROLE ${b} LOGIN`);
    await create();
    expect(await works(await rotate())).toBe(true);
  });

  it('adds a user who is barred like the first one only with skip_import_rotation', async () => {
    await create({ alternate_username: '' });
    const first = await served();
    await world.run(`ALTER ROLE ${a} NOLOGIN; ALTER ROLE ${b} NOLOGIN`);
    await expect(engine.update(ROLE, { alternate_username: b })).rejects.toThrow('cannot log in');
    expect((await engine.read(ROLE))?.data).not.toHaveProperty('alternate_username');
    await engine.update(ROLE, { alternate_username: b, skip_import_rotation: true });
    expect(await served()).toEqual(first);
    const second = await rotate();
    await world.run(`ALTER ROLE ${b} LOGIN`);
    expect([second.username, await works(second)]).toEqual([b, true]);
  });

  it('rejects a user whose login the connection cannot try, unless that is skipped', async () => {
    const {
      connection_url: url,
      username,
      password,
    } = world.connection as unknown as Login & { connection_url: string };
    const literal = url.replace('{{username}}', username).replace('{{password}}', encodeURIComponent(password));
    await engine.update('config/literal', { ...world.connection, connection_url: literal });
    await expect(create({ db_name: 'literal' })).rejects.toThrow(
      /^alternate_username: .*connection_url.*skip_import_rotation=true/,
    );
    expect([await hasInitial(a), await hasInitial(b)]).toEqual([true, true]);
    await create({ db_name: 'literal', skip_import_rotation: true });
    expect(await works(await rotate())).toBe(true);
  });

  it('rejects bad input by its field, and leaves the first user alone', async () => {
    const unquoted = `ALTER ROLE {{name}} PASSWORD '{{password}}'`;
    const cases: readonly (readonly [object, RegExp])[] = [
      [{ alternate_username: a }, /^alternate_username: .* the same user/],
      [{ alternate_username: a.toUpperCase(), rotation_statements: unquoted }, /^alternate_username: .* the same user/],
      [{ alternate_username: 'nobody' }, /^alternate_username: .*does not exist/],
      [{ alternate_username: 'steward' }, /^alternate_username: .* root user/],
      [{ rotation_statements: `ALTER ROLE ${a} PASSWORD '{{password}}'` }, /^rotation_statements: .*\{\{name\}\}/],
    ];
    for (const [sent, message] of cases) await expect(create(sent)).rejects.toThrow(message);
    expect([await engine.read(ROLE), await hasInitial(a), await hasInitial(b)]).toEqual([undefined, true, true]);
  });

  it.each([[[]], [[ALTER]]])('changes nothing if the first user is unknown, with statements %j', async (statements) => {
    await expect(create({ username: 'nobody', rotation_statements: statements })).rejects.toThrow(
      /^username: .*"nobody"/,
    );
    expect([await engine.read(ROLE), await hasInitial(b)]).toEqual([undefined, true]);
    await world.run('CREATE ROLE nobody LOGIN');
    await create({ username: 'nobody', rotation_statements: statements });
    await engine.delete(ROLE);
    await world.run('DROP ROLE nobody');
  });

  it('says that the second password is replaced if only the change of the first one fails', async () => {
    const failsForFirst = `SELECT 1 / ('{{name}}' <> '${a}')::int`;
    await expect(create({ rotation_statements: [failsForFirst, ALTER] })).rejects.toThrow(
      /^username \(the password of "b\d+" was already replaced/,
    );
  });

  it('does not go with a self-managed connection, whichever comes first', async () => {
    const own = { ...world.connection, username: '', password: '', self_managed: true };
    await engine.update('config/own', own);
    await expect(create({ db_name: 'own', password: 'initial' })).rejects.toThrow(
      /^alternate_username: .*self_managed/,
    );
    await create();
    await expect(engine.update('config/pg', own)).rejects.toThrow(/^self_managed: .*alternate_username/);
    await engine.update(ROLE, { alternate_username: '' });
    // What remains is the guard of any role's password, which sudo passes.
    await expect(engine.update('config/pg', own)).rejects.toThrow('would be sent to another server');
  });

  it('is named when the role is deleted', async () => {
    await create();
    await engine.delete(ROLE);
    expect(engine.warnings).toEqual([expect.stringContaining(`"${a}" and "${b}" keep their passwords`)]);
  });
});
