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
    'allowAllFiles=true',
    'allowCleartextPasswords=true',
    'allowCleartextPasswords=true&tls=preferred',
    'allowAllFiles=maybe',
    'timeout=-1s',
  ])('rejects %s', async (parameter) => {
    await expect(connect(at(parameter))).rejects.toThrow(`connection_url: ${parameter.replace(/=.*/, '')}: `);
  });
});
