import type { OpenEngine } from '@coffer/testing';
import { CREATE, EngineWorld, SYSTEM } from './engine-world.fixture.ts';
import { STEWARD } from './postgresql/postgresql.fixture.ts';

type Creds = Awaited<ReturnType<OpenEngine['read']>>;

const nameOf = (creds: Creds): string => String(creds?.data?.username);
const forget = (creds: Creds, ...members: string[]): void => {
  for (const member of members) Reflect.deleteProperty(creds?.secret?.internal ?? {}, member);
};
const has = async (world: EngineWorld, creds: Creds): Promise<boolean> =>
  (await world.rolesLike(nameOf(creds))).length > 0;
const copiesOf = async (engine: OpenEngine): Promise<string[]> =>
  [...(await engine.stored()).keys()].filter((key) => /^(former|removed)-/.test(key));

describe('leases whose connection or role has changed', () => {
  let first: EngineWorld;
  let second: EngineWorld;
  beforeAll(async () => {
    [first, second] = await Promise.all([EngineWorld.start(), EngineWorld.start()]);
  });
  afterAll(() => Promise.all([first.close(), second.close()]));

  const unreachable = () => ({
    ...first.connection,
    connection_url: first.url.replace(/:\d+\//, ':1/'),
    verify_connection: false,
  });

  it('revokes after the deletion, on another leader, and then deletes the copy', async () => {
    const leases = new Set<Creds>();
    const hasLease = (matches: (internal: Readonly<Record<string, unknown>>, issuedMs: number) => boolean) =>
      Promise.resolve([...leases].some((creds) => matches(creds?.secret?.internal ?? {}, 0)));
    const former = await first.open({ conflicts: true, system: { ...SYSTEM, hasLease } });
    const creds = await former.read('creds/app');
    leases.add(creds);
    for (const path of ['config/pg', 'config/pg', 'roles/app']) {
      await former.delete(path);
      expect(former.warnings).toEqual([]);
    }
    const engine = await former.takenOver();
    expect([await engine.list('config'), await engine.read('config/pg')]).toEqual([[], undefined]);
    await engine.clock.advance(3_600_000);
    await engine.round();
    await engine.revoke(creds);
    expect([await has(first, creds), engine.warnings]).toEqual([false, []]);
    leases.clear();
    await engine.clock.advance(600_000);
    await engine.round();
    expect(await copiesOf(engine)).toEqual([]);
    await engine.close();
  });

  it.each([
    ['moved', []],
    ['moved', ['server', 'instanceId']],
    ['created again', []],
  ])('revokes on both servers if the connection was %s (lease without %j)', async (change, missing) => {
    const engine = await first.open({ conflicts: true });
    await engine.update('roles/app', { revocation_statements: 'DROP ROLE "{{name}}"' });
    const [creds, copied] = [await engine.read('creds/app'), await engine.read('creds/app')];
    await second.run(`CREATE ROLE "${nameOf(copied)}"`);
    if (change === 'created again') await engine.delete('config/pg');
    await engine.update('config/pg', second.connection);
    expect(engine.warnings).toEqual([]);
    for (const lease of [creds, copied]) {
      forget(lease, ...missing);
      await engine.revoke(lease);
      expect([await has(first, lease), await has(second, lease), engine.warnings]).toEqual([false, false, []]);
    }
    expect((await copiesOf(engine)).join()).not.toContain('removed-');
  });

  it('revokes at the new address of a server that moved, and keeps a lease that it finds nowhere', async () => {
    const dying = await EngineWorld.start();
    const engine = await first.open();
    await engine.update('config/pg', dying.connection);
    await engine.clock.advance(1000);
    const cause = { leaseIssuedMs: engine.clock.nowMs() };
    const [moved, lost] = [await engine.read('creds/app'), await engine.read('creds/app')];
    await dying.close();
    await second.run(`CREATE ROLE "${nameOf(moved)}"`);
    await engine.update('config/pg', second.connection);
    await engine.revoke(moved, cause);
    expect([await has(second, moved), engine.warnings]).toEqual([false, [expect.stringContaining('server moved')]]);
    await expect(engine.revoke(lost, cause)).rejects.toThrow(/may still be valid.*-force/);
  });

  it('drops the user although the new address is down, and finishes when that is corrected', async () => {
    const engine = await first.open();
    await engine.update('roles/app', { revocation_statements: 'DROP ROLE "{{name}}"' });
    const creds = await engine.read('creds/app');
    await engine.update('config/pg', unreachable());
    await expect(engine.revoke(creds)).rejects.toThrow('failed to connect');
    expect(await has(first, creds)).toBe(false);
    await engine.update('config/pg', second.connection);
    await engine.revoke(creds);
    expect(engine.warnings).toEqual([]);
  });

  it('follows a root rotation by another connection to the same account', async () => {
    const engine = await first.open();
    const creds = await engine.read('creds/app');
    await engine.delete('config/pg');
    await engine.update('config/renamed', first.connection);
    await engine.update('rotate-root/renamed');
    try {
      await engine.revoke(creds);
      expect(await has(first, creds)).toBe(false);
    } finally {
      await first.run(`ALTER ROLE ${STEWARD.username} PASSWORD '${STEWARD.password.replaceAll("'", "''")}'`);
    }
  });

  it.each([
    ['roles/app', 'config/pg'],
    ['config/pg', 'roles/app'],
  ])("runs the role's last statements after %s and %s are deleted, and no later ones", async (...paths) => {
    const engine = await first.open();
    await engine.update('roles/app', { revocation_statements: 'SELECT 1' });
    const creds = await engine.read('creds/app');
    await engine.update('roles/app', { revocation_statements: 'DROP ROLE "{{name}}"' });
    for (const path of paths) await engine.delete(path);
    await engine.clock.advance(1000);
    await engine.update('config/pg', second.connection);
    await engine.update('roles/app', { db_name: 'pg', revocation_statements: 'SELECT 2' });
    await engine.delete('roles/app');
    await engine.revoke(creds);
    expect(await has(first, creds)).toBe(false);
  });

  it('lends the rights of a copy to earlier leases only', async () => {
    await first.run(`CREATE ROLE weak LOGIN PASSWORD 'weak'`);
    const engine = await first.open();
    const earlier = await engine.read('creds/app');
    await engine.update('config/pg', { username: 'weak', password: 'weak', verify_connection: false });
    await engine.clock.advance(1000);
    await engine.update('roles/app', { creation_statements: 'SELECT 1', revocation_statements: 'CREATE ROLE made' });
    const later = await engine.read('creds/app');
    await expect(engine.revoke(later, { leaseIssuedMs: engine.clock.nowMs() })).rejects.toThrow('permission denied');
    await engine.revoke(earlier);
    expect([await has(first, earlier), await first.rolesLike('made')]).toEqual([false, []]);
  });

  it('tells apart two users of one name on two servers', async () => {
    const engine = await first.open();
    await engine.update('config/pg', { username_template: 'fixed' });
    await engine.update('roles/app', { creation_statements: CREATE });
    const earlier = await engine.read('creds/app');
    await engine.update('config/pg', second.connection);
    const later = await engine.read('creds/app');
    await engine.revoke(earlier);
    expect([await has(first, earlier), await has(second, later)]).toEqual([false, true]);
    await engine.revoke(later);
    expect(await has(second, later)).toBe(false);
  });
});
