import { createServer } from 'node:net';
import type { AddressInfo, Server } from 'node:net';
import { jest } from '@jest/globals';
import { systemClock } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { ManualClock, openEngine } from '@coffer/testing';
import type { RunningMariadb } from '@coffer/testing/databases';
import { runMariadb } from '@coffer/testing/databases';
import { DatabaseEngine } from '../database.engine.ts';
import type { ConnectionSettings } from '../driver/database-driver.ts';
import { MysqlDriver } from './mysql.driver.ts';
import { STEWARD, letsIn, settingsFor } from './mysql.fixture.ts';

const CREATE = `CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'`;
const signal = new AbortController().signal;

describe('the driver for MySQL', () => {
  let server: RunningMariadb;
  const drivers: MysqlDriver[] = [];
  const open = (settings: Partial<ConnectionSettings> = {}, clock: Clock = systemClock): MysqlDriver => {
    const driver = new MysqlDriver({ ...settingsFor(server.port), ...settings }, { clock });
    drivers.push(driver);
    return driver;
  };
  const user = (name: string, ...more: readonly string[]) => ({
    name,
    password: 'pass-word',
    expiresMs: 0,
    statements: [CREATE, ...more],
  });

  beforeAll(async () => {
    server = await runMariadb();
    server.run(`CREATE USER '${STEWARD.username}'@'%' IDENTIFIED BY '${STEWARD.password}';
      GRANT ALL PRIVILEGES ON *.* TO '${STEWARD.username}'@'%' WITH GRANT OPTION;
      CREATE USER maker IDENTIFIED BY 'maker-pw'; GRANT CREATE USER ON *.* TO maker`);
  });
  afterAll(async () => {
    for (const driver of drivers) driver.close();
    await server.program.remove();
  });

  it('needs no right but to make users', async () => {
    const driver = open({ username: 'maker', password: 'maker-pw' });
    expect(await driver.hasUser('plain', signal)).toBe(false);
    await driver.createUser(user('plain'), signal);
    expect(await driver.hasUser('plain', signal)).toBe(true);
    await driver.deleteUser({ name: 'plain', statements: [`DROP USER '{{name}}'@'%'`] }, signal);
    expect(await driver.hasUser('plain', signal)).toBe(false);
  });

  it.each([STEWARD.username, 'maker'])('logs that a revocation by %s finds its user missing', async (username) => {
    const engine = await openEngine(new DatabaseEngine());
    const connection_url = `{{username}}:{{password}}@tcp(127.0.0.1:${String(server.port)})/`;
    const login = { username, password: username === 'maker' ? 'maker-pw' : STEWARD.password };
    await engine.update('config/db', {
      plugin_name: 'mysql-database-plugin',
      connection_url,
      allowed_roles: '*',
      // The user `maker` lacks the rights for it, which would be logged too.
      terminate_sessions: false,
      ...login,
    });
    await engine.update('roles/app', { db_name: 'db', creation_statements: CREATE });
    const [kept, missing] = [await engine.read('creds/app'), await engine.read('creds/app')];
    const logged = jest.spyOn(engine.mount.log, 'warn').mockClear();
    await engine.revoke(kept);
    expect(logged).not.toHaveBeenCalled();
    server.run(`DROP USER IF EXISTS '${String(missing?.data?.username)}'`);
    await engine.revoke(missing);
    await engine.close();
    expect(logged).toHaveBeenCalledWith(expect.stringContaining('was not found'), expect.anything());
  });

  it('leaves a user alone who was there before', async () => {
    const driver = open();
    await driver.createUser(user('first'), signal);
    await expect(driver.createUser(user('first'), signal)).rejects.toThrow('Error 1396 (HY000)');
    expect(await letsIn(server.port, 'first', 'pass-word')).toBe(true);
  });

  it('begins nothing that is late by the clock of the server', async () => {
    // Its own clock says that only half a second is left.
    let readings = 0;
    const hasty: Clock = { ...systemClock, monotonicMs: () => (readings++ === 0 ? 0 : 19_500) };
    const late = open({}, hasty).createUser({ ...user('late'), statements: ['SELECT SLEEP(0.7)', CREATE] }, signal);
    await expect(late).rejects.toThrow('Subquery returns more than 1 row');
    expect(await letsIn(server.port, 'late', 'pass-word')).toBe(false);
  });

  it('tells a server that takes no changes for now from one that refuses', async () => {
    const driver = open({ username: 'maker', password: 'maker-pw' });
    server.run('SET GLOBAL read_only = 1');
    try {
      await expect(driver.createUser(user('later'), signal)).rejects.toMatchObject({ kind: 'unreachable' });
    } finally {
      server.run('SET GLOBAL read_only = 0');
    }
  });

  it('tells the error of a statement without the password in it', async () => {
    const broken = {
      ...user('broken'),
      statements: [`CREATE USER 'x' IDENTIFIED WITH {{password}}; nonsense pass-word`],
    };
    await expect(open().createUser({ ...broken, password: 'Secret123' }, signal)).rejects.not.toThrow('Secret123');
  });

  it('asks for TLS where it is told to, and says that there is none', async () => {
    const connectionUrl = `${settingsFor(server.port).connectionUrl}?tls=skip-verify`;
    await expect(open({ connectionUrl }).verify(signal)).rejects.toThrow('does not support secure connection');
    await open({ connectionUrl: connectionUrl.replace('skip-verify', 'preferred') }).verify(signal);
    await open({ connectionUrl: `${connectionUrl}&allowFallbackToPlaintext=true` }).verify(signal);
  });

  it('sets variables of its sessions', async () => {
    const connectionUrl = `${settingsFor(server.port).connectionUrl}?max_statement_time=0.1`;
    const slow = open({ connectionUrl }).createUser(user('slow', 'SELECT SLEEP(5)'), signal);
    await expect(slow).rejects.toThrow('max_statement_time exceeded');
  });

  it('quotes values as its sessions read them, whatever mode these are set to', async () => {
    const connectionUrl = `${settingsFor(server.port).connectionUrl}?sql_mode='NO_BACKSLASH_ESCAPES'`;
    const password = String.raw`pass\word`;
    await open({ connectionUrl }).createUser({ ...user('quoted'), password }, signal);
    expect(await letsIn(server.port, 'quoted', password)).toBe(true);
  });
});

describe('a server that answers without end', () => {
  let server: Server;
  afterEach(() => server.close());

  it.each([
    ['', systemClock, 4000],
    [', also if its response arrives between two measurements', new ManualClock(), 60_000],
  ])('is left%s', async (_, clock, limitMs) => {
    const packet = Buffer.concat([Buffer.from([0xff, 0xff, 0xff, 0]), Buffer.alloc(65_536)]);
    server = createServer((socket) => {
      const flood = (): void => {
        while (!socket.destroyed && socket.write(packet)) packet.fill(0, 4);
        socket.once('drain', flood);
      };
      socket.on('error', () => undefined);
      flood();
    }).listen(0, '127.0.0.1');
    await new Promise((resolve) => server.once('listening', resolve));
    const { port } = server.address() as AddressInfo;
    const driver = new MysqlDriver(settingsFor(port), { clock });
    await expect(driver.verify(AbortSignal.timeout(limitMs))).rejects.toThrow('response is larger than 1048576 bytes');
    driver.close();
  });
});
