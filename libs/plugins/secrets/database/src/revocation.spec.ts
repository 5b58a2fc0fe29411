import { jest } from '@jest/globals';
import type { OpenEngine } from '@coffer/testing';
import { until } from '@coffer/testing';
import { connectionNamed, connections } from './connection.ts';
import { EngineWorld } from './engine-world.fixture.ts';
import { dataSource } from './mysql/data-source.ts';
import { roles } from './role.ts';

/** As in a lease that was imported, or issued by an earlier release. */
function forgetServer(creds: Awaited<ReturnType<OpenEngine['read']>>): void {
  for (const name of ['server', 'instanceId']) Reflect.deleteProperty(creds?.secret?.internal ?? {}, name);
}

describe('revocation with what was accepted earlier', () => {
  let world: EngineWorld;
  beforeAll(async () => {
    world = await EngineWorld.start();
  });
  afterAll(() => world.close());
  afterEach(() => jest.restoreAllMocks());

  /** As a release did that ignored the parameters. */
  const storeUrl = (engine: OpenEngine, query: string): Promise<void> =>
    engine.mount.transact(async (view) => {
      const stored = await connectionNamed(view, 'pg');
      const connection_url = world.url.replace('sslmode=disable', query);
      connections.put(view, 'pg', { ...stored, details: { ...stored.details, connection_url } });
    });

  it.each([
    ['v-{{random 8}}', 'DROP ROLE {{name}}'],
    ['V_{{random 8}}', 'DROP ROLE IF EXISTS {{name}}'],
    ['v {{random 8}}', `DO $$ BEGIN EXECUTE 'DROP ROLE {{name}}'; END $$`],
  ])('drops the user %s, whom "%s" cannot name', async (username_template, revocation_statements) => {
    const engine = await world.open();
    await engine.update('config/pg', { username_template });
    await engine.update('roles/app', { revocation_statements });
    const creds = await engine.read('creds/app');
    await engine.revoke(creds);
    expect(await world.rolesLike(String(creds?.data?.username))).toEqual([]);
  });

  it('warns of a missing user only if its server is unknown', async () => {
    const engine = await world.open({ conflicts: true });
    const [older, newer] = [await engine.read('creds/app'), await engine.read('creds/app')];
    forgetServer(older);
    await engine.update('config/pg', {
      ...world.connection,
      connection_url: world.url.replace('127.0.0.1', 'localhost'),
    });
    for (const creds of [newer, newer, older]) {
      await engine.revoke(creds);
      expect(engine.warnings).toEqual([]);
    }
    await engine.revoke(older);
    expect(engine.warnings).toEqual([expect.stringContaining('was not found')]);
  });

  it('warns of a missing user when another server responds at the same address', async () => {
    const engine = await world.open({ conflicts: true });
    const creds = await engine.read('creds/app');
    Object.assign(creds?.secret?.internal ?? {}, { instanceId: 'other' });
    await engine.revoke(creds);
    expect(engine.warnings).toEqual([]);
    await engine.revoke(creds);
    expect(engine.warnings).toEqual([expect.stringContaining('was not found')]);
  });

  it('warns when a new address discards a password that is not in use', async () => {
    const engine = await world.open();
    const moveTo = (host: string, more = {}) =>
      engine.update('config/pg', {
        connection_url: `postgresql://other:pw@${host}/db`,
        verify_connection: false,
        ...more,
      });
    await moveTo('127.0.0.1:1', { password: 'unused' });
    await moveTo('127.0.0.1:2');
    expect(engine.warnings).toContainEqual(expect.stringContaining('the stored password was discarded'));
  });

  it('issues and revokes on a server that does not tell its start time', async () => {
    await world.run('ALTER FUNCTION pg_postmaster_start_time RENAME TO hidden');
    const engine = await world.open();
    const creds = await engine.read('creds/app');
    await engine.update('config/pg', {
      ...world.connection,
      connection_url: world.url.replace('127.0.0.1', 'localhost'),
    });
    await engine.revoke(creds);
    await world.run('ALTER FUNCTION hidden RENAME TO pg_postmaster_start_time');
    expect(engine.warnings).toEqual([]);
    expect(await world.letsIn(creds?.data?.username, creds?.data?.password)).toBe(false);
  });

  it('revokes at a new address a user whose name only the statements know', async () => {
    const engine = await world.open();
    await engine.update('roles/app', {
      creation_statements: 'CREATE ROLE "{{name}}_ro"',
      revocation_statements: 'DROP ROLE "{{name}}_ro"',
    });
    const creds = await engine.read('creds/app');
    Reflect.deleteProperty(creds?.secret?.internal ?? {}, 'instanceId');
    await engine.update('config/pg', {
      ...world.connection,
      connection_url: world.url.replace('127.0.0.1', 'localhost'),
    });
    await engine.revoke(creds);
    expect(await world.rolesLike(`${String(creds?.data?.username)}_ro`)).toEqual([]);
  });

  it('drops the user although stored statements have an unknown placeholder for its name', async () => {
    const engine = await world.open();
    const creds = await engine.read('creds/app');
    await engine.mount.transact(async (view) => {
      const role = await roles.get(view, 'app');
      if (role) roles.put(view, 'app', { ...role, revocationStatements: ['DROP ROLE IF EXISTS "{{user}}"'] });
    });
    await engine.revoke(creds);
    expect(await world.rolesLike(String(creds?.data?.username))).toEqual([]);
  });

  it('reports no success where only the statements know what was created', async () => {
    const engine = await world.open();
    await engine.update('roles/app', {
      creation_statements: 'CREATE ROLE "{{name}}_ro"',
      revocation_statements: 'DROP ROLE {{name}}_ro',
    });
    await expect(engine.revoke(await engine.read('creds/app'))).rejects.toThrow('must be quoted');
  });

  it.each(['gssencmode=require', 'channel_binding=require&sslmode=disable', 'keepalives_idle=30s'])(
    'revokes with a stored %s, and issues nothing',
    async (query) => {
      const engine = await world.open();
      const creds = await engine.read('creds/app');
      await storeUrl(engine, query);
      await engine.revoke(creds);
      expect(await world.rolesLike(String(creds?.data?.username))).toEqual([]);
      await expect(engine.read('creds/app')).rejects.toThrow(query.split('=')[0]);
    },
  );

  it.each([
    'channel_binding=require',
    'gssencmode=require&channel_binding=require',
    'gssencmode=require&sslmode=verify-full',
  ])('does not let a server turn off %s', async (query) => {
    const engine = await world.open();
    const creds = await engine.read('creds/app');
    await storeUrl(engine, query);
    await expect(engine.revoke(creds)).rejects.toThrow('failed to connect');
  });

  it.each([
    ['gssencmode=require', 'gssencmode'],
    ['channel_binding=require', 'failed to connect'],
  ])('warns of %s on becoming active', async (query, reason) => {
    const engine = await world.open();
    await engine.update('config/good', world.connection);
    await storeUrl(engine, query);
    const warn = jest.spyOn(engine.mount.log, 'warn');
    const next = await engine.takenOver();
    await until(() => Promise.resolve(warn.mock.calls.length > 0));
    await next.close();
    expect(warn.mock.calls).toMatchObject([
      [expect.any(String), { connection: 'pg', reason: expect.stringContaining(reason) as unknown }],
    ]);
  });

  it.each(['allowNativePasswords=false', 'serverPubKey=k'])("skips MySQL's %s only to revoke", (parameter) => {
    const connectionUrl = `u:p@tcp(127.0.0.1)/?tls=true&${parameter}`;
    const settings = {
      connectionUrl,
      username: '',
      password: '',
      tlsCa: '',
      tlsCertificate: '',
      skipsTlsVerification: false,
    };
    expect(() => dataSource(settings)).toThrow('not supported');
    expect(dataSource({ ...settings, skipsLegacyParameters: true }).tlsMode).toBe('true');
  });
});
