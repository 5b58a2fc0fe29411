import { readFileSync } from 'node:fs';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { TestAuthority, runMysql } from '@coffer/testing/databases';
import type { CertificateFiles, RunningMysql } from '@coffer/testing/databases';
import { DatabaseEngine } from '../database.engine.ts';
import { STEWARD, letsIn } from './mysql.fixture.ts';

describe('the database engine with MySQL', () => {
  let ca: TestAuthority;
  let files: CertificateFiles;
  let server: RunningMysql;
  let engine: OpenEngine;
  let connections = 0;

  beforeAll(async () => {
    ca = await TestAuthority.intermediate();
    const issued = await ca.issue('server');
    files = issued;
    server = await runMysql(issued);
    server.run(`CREATE USER steward IDENTIFIED BY 'steward-pw'; CREATE USER rotated IDENTIFIED BY 'rotated-pw';
      GRANT CREATE USER ON *.* TO steward, rotated`);
    engine = await openEngine(new DatabaseEngine(), { system: { nodeIdentity: () => 'anywhere' } });
  });
  afterAll(async () => {
    await engine.close();
    await server.program.remove();
    ca.remove();
  });

  const at = (parameters = '', host = '127.0.0.1'): string =>
    `{{username}}:{{password}}@tcp(${host}:${String(server.port)})/?${parameters}`;
  const connect = (connection_url: string, more: object = {}, name = `c${String(++connections)}`) =>
    engine.update(`config/${name}`, { plugin_name: 'mysql-database-plugin', connection_url, ...STEWARD, ...more });
  const pem = (file: string): string => readFileSync(file, 'utf8');

  it('creates and revokes users without TLS, also after rotate-root', async () => {
    await connect(at(), { username: 'rotated', password: 'rotated-pw', allowed_roles: '*' }, 'plain');
    await engine.update('roles/app', {
      db_name: 'plain',
      creation_statements: `CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'`,
      revocation_statements: `DROP USER '{{name}}'@'%'`,
    });
    await engine.update('rotate-root/plain');
    expect(await letsIn(server.port, 'rotated', 'rotated-pw')).toBe(false);
    const lease = await engine.read('creds/app');
    const login = [server.port, String(lease?.data?.username), String(lease?.data?.password)] as const;
    expect(await letsIn(...login)).toBe(true);
    await engine.revoke(lease);
    expect(await letsIn(...login)).toBe(false);
  });

  describe('an account', () => {
    const RETAIN = `ALTER USER '{{name}}'@'%' IDENTIFIED BY '{{password}}' RETAIN CURRENT PASSWORD`;
    const served = async (role: string): Promise<string> =>
      String((await engine.read(`static-creds/${role}`))?.data?.password);
    const whichWork = (user: string, ...passwords: readonly string[]): Promise<readonly boolean[]> =>
      Promise.all(passwords.map((password) => letsIn(server.port, user, password)));
    const addUser = (name: string): void =>
      server.run(`CREATE USER ${name} IDENTIFIED BY 'secondary';
        ALTER USER ${name} IDENTIFIED BY 'primary' RETAIN CURRENT PASSWORD`);
    const addRole = (username: string, more: object = {}) =>
      engine.update(`static-roles/${username}`, { db_name: 'accounts', username, rotation_period: '1h', ...more });

    beforeAll(async () => {
      server.run('CREATE DATABASE shop; GRANT ALL ON shop.* TO steward WITH GRANT OPTION');
      await connect(at(), { allowed_roles: '*' }, 'accounts');
      await connect(at(), { username: '', password: '', self_managed: true, allowed_roles: '*' }, 'own');
    });

    it('loses its secondary password to a static role and to rotate-root', async () => {
      for (const name of ['taken', 'keeper']) addUser(name);
      await addRole('taken');
      expect(await whichWork('taken', 'secondary', 'primary', await served('taken'))).toEqual([false, false, true]);
      server.run('GRANT CREATE USER ON *.* TO keeper');
      await connect(at(), { username: 'keeper', password: 'primary' }, 'keeper');
      await engine.update('rotate-root/keeper');
      expect(await whichWork('keeper', 'secondary', 'primary')).toEqual([false, false]);
    });

    it.each([
      ['retained', {}],
      ['retained_own', { db_name: 'own', password: 'primary' }],
    ])('%s keeps a retained password until revoke_former', async (name, fields) => {
      addUser(name);
      server.run(`GRANT APPLICATION_PASSWORD_ADMIN ON *.* TO ${name}`);
      await addRole(name, { rotation_statements: RETAIN, ...fields });
      expect(await whichWork(name, 'secondary', 'primary')).toEqual([false, false]);
      const first = await served(name);
      await engine.update(`rotate-role/${name}`);
      const second = await served(name);
      expect(await whichWork(name, first, second)).toEqual([true, true]);
      await engine.update(`rotate-role/${name}`, { revoke_former: true });
      expect(await whichWork(name, first, second, await served(name))).toEqual([false, false, true]);
    });

    it('is not taken over by itself while it may have a secondary password that it cannot discard', async () => {
      addUser('plain');
      const takeOver = () => addRole('plain', { db_name: 'own', password: 'primary' });
      await expect(takeOver()).rejects.toThrow('APPLICATION_PASSWORD_ADMIN');
      await engine.idle();
      expect(await whichWork('plain', 'secondary', 'primary')).toEqual([true, true]);
      server.run('GRANT APPLICATION_PASSWORD_ADMIN ON *.* TO plain');
      await takeOver();
      expect(await whichWork('plain', 'secondary', 'primary', await served('plain'))).toEqual([false, false, true]);
    });

    it('fails a take-over and revoke_former while a retained password cannot be discarded', async () => {
      addUser('by_procedure');
      server.run(`GRANT EXECUTE ON shop.* TO by_procedure;
        DELIMITER //
        CREATE PROCEDURE shop.rotate(pw TEXT) BEGIN
          SET @s = CONCAT('ALTER USER by_procedure IDENTIFIED BY ', QUOTE(pw), ' RETAIN CURRENT PASSWORD');
          PREPARE s FROM @s; EXECUTE s;
        END //`);
      const rotation_statements = `CALL shop.rotate('{{password}}')`;
      const fields = { db_name: 'own', password: 'primary', rotation_statements };
      await expect(addRole('by_procedure', fields)).rejects.toThrow('APPLICATION_PASSWORD_ADMIN');
      await engine.idle();
      expect(await whichWork('by_procedure', 'primary')).toEqual([true]);
      await addRole('by_procedure', { ...fields, skip_import_rotation: true });
      const revoke = () => engine.update('rotate-role/by_procedure', { revoke_former: true });
      await expect(revoke()).rejects.toThrow('APPLICATION_PASSWORD_ADMIN');
      const leaked = await served('by_procedure');
      server.run('GRANT APPLICATION_PASSWORD_ADMIN ON *.* TO by_procedure');
      await revoke();
      expect(await whichWork('by_procedure', leaked, await served('by_procedure'))).toEqual([false, true]);
    });

    it('takes no rejected login as proof if no password logs in from this host', async () => {
      server.run(`CREATE USER remote@'10.%' IDENTIFIED BY 'primary'`);
      const statement = RETAIN.replace('%', '10.%');
      const unnamed = { rotation_statements: statement.replace('{{name}}', 'remote') };
      await expect(addRole('remote', unnamed)).rejects.toThrow('could not be discarded');
      await addRole('remote', { ...unnamed, skip_import_rotation: true });
      const revoke = () => engine.update('rotate-role/remote', { revoke_former: true });
      await expect(revoke()).rejects.toThrow('may still be valid');
      const leaked = await served('remote');
      await addRole('remote', { rotation_statements: statement });
      await revoke();
      server.run(`RENAME USER remote@'10.%' TO remote@'%'`);
      expect(await whichWork('remote', leaked, await served('remote'))).toEqual([false, true]);
    });

    it.each([[[]], [[`DROP USER '{{name}}'@'%'`]]])('is locked while it is a definer, with %j', async (revocation) => {
      await engine.update('roles/definer', {
        db_name: 'accounts',
        creation_statements: `CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'; GRANT ALL ON shop.* TO '{{name}}'@'%'`,
        revocation_statements: revocation,
      });
      const lease = await engine.read('creds/definer');
      const [name, password] = [String(lease?.data?.username), String(lease?.data?.password)];
      server.run(`CREATE DEFINER = '${name}'@'%' VIEW shop.totals AS SELECT 1`);
      try {
        await expect(engine.revoke(lease)).rejects.toThrow('Error 4006');
        await expect(letsIn(server.port, name, password)).rejects.toThrow('Account is locked');
      } finally {
        server.run('DROP VIEW shop.totals');
      }
      await engine.revoke(lease);
      server.run(`CREATE USER '${name}'@'%'`);
    });
  });

  it('logs in at a Unix socket while the server has not cached the password', async () => {
    server.run(`CREATE USER local IDENTIFIED BY 'local-pw'`);
    const url = `{{username}}:{{password}}@unix(${server.socket})/`;
    expect(await connect(url, { username: 'local', password: 'local-pw' })).toBeUndefined();
  });

  it("trusts an intermediate CA or the server's own certificate, for an IP address", async () => {
    for (const file of [ca.caFile, files.certFile]) expect(await connect(at(), { tls_ca: pem(file) })).toBeUndefined();
  });

  it('names the reason for rejecting a certificate', async () => {
    const tls_ca = pem(ca.caFile);
    await expect(connect(at('', 'localhost'), { tls_ca })).rejects.toThrow("does not match certificate's altnames");
    await expect(connect(at(), { tls_ca, tls_server_name: '127.0.0.9' })).rejects.toThrow(
      "127.0.0.9 does not match certificate's altnames: it is valid for IP Address:127.0.0.1",
    );
    await expect(connect(at('tls=true'))).rejects.toThrow('unable to get local issuer certificate');
    await expect(connect(at('tls=true&allowFallbackToPlaintext=true'))).rejects.toThrow(
      'unable to get local issuer certificate',
    );
  });

  it.each([
    'timeout=500ms',
    'timeout=0',
    'allowCleartextPasswords=false&allowAllFiles=0&allowFallbackToPlaintext=false&allowOldPasswords=false',
    'tls=skip-verify&allowCleartextPasswords=true',
    'tls=0&allowNativePasswords=true&multiStatements=true&rejectReadOnly=true',
    'charset=utf8mb4,utf8&time_zone=%27%2B00%3A00%27',
  ])('accepts %s', async (parameters) => {
    expect(await connect(at(parameters), { verify_connection: !parameters.includes('500ms') })).toBeUndefined();
  });

  it.each(['parseTime=true', 'readTimeout=5s', 'charset=latin1', 'compress=true', 'allowOldPasswords=true'])(
    'warns that %s has no effect',
    async (parameter) => {
      const { warnings } = (await connect(at(parameter))) ?? {};
      expect(warnings).toEqual([expect.stringContaining(`${parameter.replace(/=.*/, '')} has no effect`)]);
    },
  );

  it.each([
    'allowNativePasswords=false',
    'serverPubKey=mine',
    'allowCleartextPasswords=true',
    'allowCleartextPasswords=true&tls=preferred',
    'timeout=-1s',
  ])('rejects %s', async (parameter) => {
    await expect(connect(at(parameter))).rejects.toThrow(`connection_url: ${parameter.replace(/=.*/, '')}: `);
  });
});
