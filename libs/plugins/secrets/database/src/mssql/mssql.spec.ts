import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { MssqlMock, SqlError, TestAuthority } from '@coffer/testing/databases';
import { DatabaseEngine } from '../database.engine.ts';
import { SYSTEM } from '../engine-world.fixture.ts';
import { CREATE, SA, urlOf } from './mssql.fixture.ts';

describe('the engine with a mock of SQL Server', () => {
  let authority: TestAuthority;
  let mock: MssqlMock;
  let engine: OpenEngine;
  const connect = (more: object = {}) =>
    engine.update('config/db', {
      ...{ plugin_name: 'mssql-database-plugin', connection_url: urlOf(mock.port, ''), allowed_roles: '*' },
      ...SA,
      ...more,
    });
  const creds = async (role: object = {}) => {
    await engine.update('roles/app', { db_name: 'db', creation_statements: CREATE, ...role });
    return engine.read('creds/app');
  };
  const sent = (): readonly string[] => mock.requests.splice(0).map(({ sql }) => sql);

  beforeAll(async () => void (authority = await TestAuthority.create()));
  afterAll(() => authority.remove());
  beforeEach(async () => {
    mock = await MssqlMock.start(await authority.issue('server'));
    engine = await openEngine(new DatabaseEngine(), { system: SYSTEM });
  });
  afterEach(async () => {
    await engine.close();
    await mock.remove();
  });

  it.each(['true', 'strict'])('verifies the certificate and its name with encrypt=%s', async (encrypt) => {
    const url = urlOf(mock.port, `encrypt=${encrypt}&database=shop`);
    const ca = readFileSync(authority.caFile, 'utf8');
    await expect(connect({ connection_url: url })).rejects.toThrow(/certificate/);
    const misnamed = { connection_url: `${url}&hostNameInCertificate=other.example`, tls_ca: ca };
    await expect(connect(misnamed)).rejects.toThrow(/altnames/);
    expect(mock.logins).toEqual([]);
    await connect({ connection_url: url, tls_ca: ca });
    expect(mock.logins).toMatchObject([{ user: 'sa', database: 'shop', appName: 'Coffer', isEncrypted: true }]);
  });

  it('sends no password to a server without TLS, unless encryption is disabled', async () => {
    const plain = await MssqlMock.start();
    await expect(connect({ connection_url: urlOf(plain.port, '') })).rejects.toThrow('set encrypt=disable');
    expect(plain.logins).toEqual([]);
    await plain.remove();
  });

  it('asks the SQL Server Browser for the port of an instance', async () => {
    // Its port is fixed, so the address is one of this process.
    const host = `127.77.${String(mock.port >> 8)}.${String(mock.port & 0xff)}`;
    const instance = await MssqlMock.start(undefined, host);
    const browser = createSocket('udp4').on('message', (_, { port, address }) =>
      browser.send(`\x05\0\0ServerName;db;InstanceName;SHOP;tcp;${String(instance.port)};;`, port, address),
    );
    await once(browser.bind(1434, host), 'listening');
    await connect({ connection_url: `server=${host}\\shop;uid={{username}};pwd={{password}};encrypt=disable` });
    expect(instance.logins).toHaveLength(1);
    browser.close();
    await instance.remove();
  });

  it('rejects a static role for the root user in another case', async () => {
    await connect();
    const role = { db_name: 'db', username: 'SA', rotation_period: '1h' };
    await expect(engine.update('static-roles/sa', role)).rejects.toThrow('is the root user');
  });

  it('returns to the first database after a USE', async () => {
    await connect({ contained_db: true });
    const lease = await creds({ creation_statements: `USE [shop]; ${CREATE}` });
    sent();
    await engine.revoke(lease);
    const lookup = expect.stringContaining('FROM sys.database_principals');
    expect(sent()).toEqual(['USE [master]', lookup, `DROP USER [${String(lease?.data?.username)}]`]);
  });

  it('drops a login whose session has ended meanwhile, and its database user', async () => {
    await connect({ username_template: 'a[b]' });
    const lease = await creds();
    mock.respond = ({ sql }) => {
      if (sql.startsWith('KILL')) throw new SqlError(6106, 'Process ID 57 is not an active process ID.');
      return sql.includes('dm_exec_sessions')
        ? [['57']]
        : sql.includes('JOIN')
          ? [['u]']]
          : sql.startsWith('DROP USER')
            ? []
            : undefined;
    };
    sent();
    await engine.revoke(lease);
    expect(sent().filter((sql) => !sql.startsWith('SELECT'))).toEqual([
      'ALTER LOGIN [a_b_] DISABLE',
      'KILL 57',
      'DROP USER [u]]]',
      'DROP LOGIN [a_b_]',
    ]);
  });

  it('does not take a login that it may not see for one that is gone', async () => {
    await connect();
    const lease = await creds();
    mock.passwords.delete(String(lease?.data?.username));
    mock.respond = ({ sql }) => (sql.includes('HAS_PERMS_BY_NAME') ? [['1']] : undefined);
    await expect(engine.revoke(lease)).rejects.toThrow('you do not have permission');
  });

  it.each([
    [1205, 'outside-failed'],
    [102, 'bad-request'],
  ])('reports error %i as %s', async (number, code) => {
    await connect();
    mock.respond = ({ sql }) => {
      if (sql.startsWith('CREATE')) throw new SqlError(number, 'No.');
      return undefined;
    };
    await expect(creds()).rejects.toMatchObject({ code, message: 'failed to execute query: mssql: No.' });
  });

  it('leaves a server whose response is too large', async () => {
    mock.respond = ({ sql }) => (sql === 'SELECT 1' ? Array<string[]>(400).fill(['x'.repeat(4000)]) : undefined);
    await expect(connect()).rejects.toThrow('larger than 1 MiB');
  });

  const PRELOGIN = '0401001a000001000000 0b0006 0100110001 ff 100000000000 02'.replaceAll(' ', '');
  it.each([
    ['text', [Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n').toString('hex')]],
    ['a packet without length', ['0401000000000000']],
    ['a short prelogin', ['040100090000010000']],
    ['an unknown token', [PRELOGIN, '040100090000010042']],
    ['a row before its columns', [PRELOGIN, '0401000900000100d1']],
  ])('reports a server that responds with %s', async (_, responses) => {
    const server = createServer((socket) => {
      socket.on('error', () => socket.destroy());
      socket.on('data', () => socket[responses.length > 1 ? 'write' : 'end'](responses.shift() ?? '', 'hex'));
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const url = urlOf((server.address() as AddressInfo).port);
    await expect(connect({ connection_url: url })).rejects.toThrow('error verifying connection: ping: ');
    await once(server.close(), 'close');
  });
});
