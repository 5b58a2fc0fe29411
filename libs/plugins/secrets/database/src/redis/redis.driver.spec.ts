import { readFileSync, renameSync } from 'node:fs';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { jest } from '@jest/globals';
import { openEngine, until } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { REDIS_ADMIN, TestAuthority, runRedis } from '@coffer/testing/databases';
import type { RunningRedis } from '@coffer/testing/databases';
import { DatabaseEngine } from '../database.engine.ts';
import { askAs } from './redis.fixture.ts';

describe('the database engine on Redis', () => {
  let authority: TestAuthority;
  let server: RunningRedis;
  let engine: OpenEngine;
  const connection = () => ({
    plugin_name: 'redis-database-plugin',
    host: '127.0.0.1',
    port: server.port,
    allowed_roles: '*',
    ...REDIS_ADMIN,
  });
  const ask = (user: Readonly<Record<string, unknown>> | undefined, ...command: readonly string[]): string =>
    askAs(server.port, String(user?.username), String(user?.password), ...command);

  beforeAll(async () => {
    authority = await TestAuthority.intermediate();
    server = await runRedis(await authority.issue('redis'));
    engine = await openEngine(new DatabaseEngine());
    await engine.update('config/cache', connection());
  });
  afterAll(async () => {
    await engine.close();
    await server.program.remove();
    authority.remove();
  });

  it('warns after a rotation that the server cannot save', async () => {
    ask(REDIS_ADMIN, 'ACL', 'SETUSER', 'unsaved', 'on', '>unsaved-pw', '+@all');
    await engine.update('config/unsaved', { ...connection(), username: 'unsaved', password: 'unsaved-pw' });
    await engine.update('rotate-root/unsaved');
    expect(engine.warnings).toEqual([]);
    ask(REDIS_ADMIN, 'ACL', 'SETUSER', 'unsaved', '-acl|save');
    await engine.update('rotate-root/unsaved');
    expect(engine.warnings).toEqual([expect.stringContaining('may be lost when the server restarts')]);
    ask(REDIS_ADMIN, 'ACL', 'SETUSER', 'alone', 'on', '>alone-pw', '+@all', '-acl|save');
    await engine.update('config/alone', { ...connection(), username: '', password: '', self_managed: true });
    await engine.update('static-roles/alone', {
      db_name: 'alone',
      username: 'alone',
      password: 'alone-pw',
      rotation_period: '1h',
    });
    expect(engine.warnings).toEqual([expect.stringMatching(/may be lost.*NOPERM/)]);
    ask(REDIS_ADMIN, 'ACL', 'SETUSER', 'alone', '+acl|save');
    await engine.update('rotate-role/alone');
    expect(engine.warnings).toEqual([]);
  });

  it('logs that a revocation finds its user missing', async () => {
    await engine.update('roles/missing', { db_name: 'cache' });
    const creds = await engine.read('creds/missing');
    const logged = jest.spyOn(engine.mount.log, 'warn').mockClear();
    await engine.revoke(creds);
    expect(logged).not.toHaveBeenCalled();
    await engine.revoke(creds);
    expect(logged).toHaveBeenCalledWith(expect.stringContaining('was not found'), expect.anything());
  });

  it('makes users who may do what the rules of the role say', async () => {
    await engine.update('roles/orders', { db_name: 'cache', creation_statements: '["~orders:*", "+set", "+get"]' });
    const { data: user } = (await engine.read('creds/orders', {}, { caller: { displayName: 'ann o' } })) ?? {};
    expect(user?.username).toMatch(/^V_ANN_O_ORDERS_[0-9A-Z]{20}_\d{10}$/);
    expect(ask(user, 'SET', 'orders:1', 'x')).toBe('OK');
    expect(ask(user, 'SET', 'bills:1', 'x')).toContain('NOPERM');
    expect(ask(user, 'DEL', 'orders:1')).toContain('NOPERM');
  });

  it('adds no placeholder as a second password', async () => {
    await engine.update('roles/rule', { db_name: 'cache', creation_statements: '[">{{password}}", "~*", "+set"]' });
    const user = (await engine.read('creds/rule'))?.data;
    expect(ask(user, 'SET', 'a', 'x')).toBe('OK');
    expect(ask({ ...user, password: '{{password}}' }, 'SET', 'a', 'x')).not.toBe('OK');
  });

  it('gives a name to one of those who ask for it at once, with the rules of one role', async () => {
    await engine.update('config/named', { ...connection(), username_template: 'same' });
    const keys = ['a', 'b', 'c', 'd'];
    for (const key of keys)
      await engine.update(`roles/key-${key}`, { db_name: 'named', creation_statements: `["~${key}", "+set"]` });
    const answers = await Promise.allSettled(keys.map((key) => engine.read(`creds/key-${key}`)));
    const users = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value?.data] : []));
    expect(users).toHaveLength(1);
    expect(keys.filter((key) => ask(users[0], 'SET', key, 'x') === 'OK')).toHaveLength(1);
  });

  it('keeps what is random in a name whose capitals are longer than its small letters', async () => {
    const role = 'r'.repeat(64);
    await engine.update(`roles/${role}`, { db_name: 'cache' });
    const answer = await engine.read(`creds/${role}`, {}, { caller: { displayName: '\u0390'.repeat(32) } });
    expect(answer?.data?.username).toMatch(/_[0-9A-Z]{20}_\d{10}$/);
  });

  it('makes users who read everything where the role has no rules', async () => {
    await engine.update('roles/plain', { db_name: 'cache' });
    const { data: user } = (await engine.read('creds/plain')) ?? {};
    expect(ask(user, 'GET', 'bills:1')).toBe('');
    expect(ask(user, 'SET', 'bills:1', 'x')).toContain('NOPERM');
  });

  it('makes no users with keys, which the server does not know', async () => {
    await engine.update('roles/key', { db_name: 'cache', credential_type: 'rsa_private_key' });
    await expect(engine.read('creds/key')).rejects.toThrow('redis-database-plugin supports only passwords');
  });

  it('removes users for good: a server that starts again does not know them', async () => {
    await engine.update('roles/plain', { db_name: 'cache' });
    const [stays, goes] = [await engine.read('creds/plain'), await engine.read('creds/plain')];
    await engine.revoke(goes);
    await server.program.end('SIGKILL');
    await server.program.start();
    expect(ask(stays?.data, 'GET', 'a')).toBe('');
    expect(ask(goes?.data, 'GET', 'a')).toContain('WRONGPASS');
    await engine.revoke(stays);
    expect(ask(stays?.data, 'GET', 'a')).toContain('WRONGPASS');
  });

  it('changes its own password, and those of static roles', async () => {
    askAs(server.port, REDIS_ADMIN.username, REDIS_ADMIN.password, 'ACL', 'SETUSER', 'keeper', 'on', '>k', '+acl');
    askAs(server.port, REDIS_ADMIN.username, REDIS_ADMIN.password, 'ACL', 'SETUSER', 'clerk', 'on', '>c', '+@all');
    await engine.update('config/own', { ...connection(), username: 'keeper', password: 'k' });
    await engine.update('rotate-root/own');
    expect(askAs(server.port, 'keeper', 'k', 'ACL', 'WHOAMI')).toContain('WRONGPASS');
    await engine.update('static-roles/clerk', { db_name: 'own', username: 'clerk', rotation_period: '1h' });
    expect(ask((await engine.read('static-creds/clerk'))?.data, 'PING')).toBe('PONG');
    const same = { db_name: 'own', username: 'keeper', rotation_period: '1h' };
    await expect(engine.update('static-roles/same', same)).rejects.toThrow('is the root user of the connection itself');
  });

  it('still logs in after the restart of a server without an ACL file has undone its rotations', async () => {
    const forgetful = await runRedis(undefined, { hasAclFile: false });
    const restart = async (): Promise<void> => {
      await forgetful.program.end('SIGKILL');
      await forgetful.program.start();
    };
    const tryAdmin = (): string => askAs(forgetful.port, REDIS_ADMIN.username, REDIS_ADMIN.password, 'PING');
    try {
      await engine.update('config/forgetful', { ...connection(), port: forgetful.port });
      await engine.update('roles/forgetful', { db_name: 'forgetful' });
      for (let round = 0; round < 2; round++) {
        for (let count = 0; count < 3; count++) await engine.update('rotate-root/forgetful');
        expect(tryAdmin()).toContain('WRONGPASS');
        await engine.update('config/forgetful', { max_open_connections: 2 + round });
        await restart();
        expect(tryAdmin()).toBe('PONG');
        const { username, password } = (await engine.read('creds/forgetful'))?.data ?? {};
        expect(askAs(forgetful.port, String(username), String(password), 'GET', 'a')).toBe('');
      }
      await expect(engine.update('config/forgetful', { password: 'wrong' })).rejects.toThrow('authentication failed');
      expect(JSON.stringify(await engine.read('config/forgetful'))).not.toContain(REDIS_ADMIN.password);
    } finally {
      await forgetful.program.remove();
    }
  });

  it('loses no password and leaves no user behind where the server cannot save its users', async () => {
    const { username, password } = REDIS_ADMIN;
    const asAdmin = (...command: readonly string[]): string => askAs(server.port, username, password, ...command);
    for (const name of ['saver', 'saved']) asAdmin('ACL', 'SETUSER', name, 'on', '>pw', '+@all');
    const own = { ...connection(), username: 'saver', password: 'pw', username_template: 'full-{{random 8}}' };
    await engine.update('config/full', own);
    await engine.update('roles/full', { db_name: 'full' });
    await engine.update('static-roles/saved', { db_name: 'full', username: 'saved', rotation_period: '1h' });
    const { folder } = server.program;
    renameSync(folder, `${folder}-away`);
    try {
      const refusal = { status: 500, message: expect.stringContaining('error trying to save the ACLs') as string };
      await expect(engine.update('rotate-root/full')).rejects.toMatchObject(refusal);
      await expect(engine.update('rotate-role/saved')).rejects.toMatchObject(refusal);
      expect(ask((await engine.read('static-creds/saved'))?.data, 'PING')).toBe('PONG');
      await engine.update('check/full');
      await expect(engine.read('creds/full')).rejects.toMatchObject(refusal);
    } finally {
      renameSync(`${folder}-away`, folder);
    }
    await engine.clock.advance(60_000);
    await until(() => Promise.resolve(!asAdmin('ACL', 'USERS').includes('full-')));
    await engine.update('check/full');
  });

  it('judges the certificate of the server, if it speaks TLS', async () => {
    const secure = { ...connection(), port: server.securePort, tls: true };
    await expect(engine.update('config/secure', secure)).rejects.toThrow(/certificate/);
    await engine.update('config/secure', { ...secure, ca_cert: readFileSync(authority.caFile, 'utf8') });
    await engine.update('config/careless', { ...secure, insecure_tls: true });
    const bundled = { ...connection(), port: server.securePort, pem_bundle: readFileSync(authority.caFile, 'utf8') };
    await engine.update('config/bundled', bundled);
    await expect(engine.update('config/secure', { insecure_tls: true })).rejects.toThrow('password must be sent again');
  });

  it('sends the host name in TLS (SNI)', async () => {
    const names: string[] = [];
    const router = createTlsServer({
      SNICallback: (name, done) => {
        names.push(name);
        done(new Error('no route'));
      },
    }).listen(0, '127.0.0.1');
    await once(router, 'listening');
    const { port } = router.address() as AddressInfo;
    const written = engine.update('config/routed', { ...connection(), host: 'localhost', port, tls: true });
    await expect(written).rejects.toMatchObject({ status: 400 });
    router.close();
    expect(names).toEqual(['localhost']);
  });

  it('says what is missing or wrong in a connection, and sends the stored password nowhere else', async () => {
    for (const [fields, message] of [
      [{ host: '' }, 'host cannot be empty'],
      [{ host: 'a/b' }, 'host: expected a name or an address'],
      [{ port: 0 }, 'port: expected 1 to 65535'],
      [{ username: '' }, 'username cannot be empty'],
      [{ password: 'wrong' }, 'authentication failed for user "steward"'],
      [{ port: 1 }, 'ECONNREFUSED'],
    ] as const)
      await expect(engine.update('config/new', { ...connection(), ...fields })).rejects.toMatchObject({
        status: 400,
        message: expect.stringContaining(message) as string,
      });
    const elsewhere = { host: '127.0.0.2', verify_connection: false };
    await expect(engine.update('config/cache', elsewhere)).rejects.toThrow('password must be sent again');
    expect((await engine.read('config/cache'))?.data?.connection_details).toEqual({
      host: '127.0.0.1',
      port: server.port,
      username: REDIS_ADMIN.username,
    });
  });
});
