import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { DatabaseEngine } from './database.engine.ts';

const URL = 'postgresql://{{username}}:{{password}}@db:5432/shop?sslmode=verify-ca';

describe('the stored password of a connection', () => {
  let engine: OpenEngine;
  beforeEach(async () => {
    engine = await openEngine(new DatabaseEngine(), { system: { hostsWithoutTls: () => ['*'] } });
    const user = { username: 'keeper', password: 'keeper-pw', verify_connection: false };
    await engine.update('config/shop', { plugin_name: 'postgresql-database-plugin', connection_url: URL, ...user });
  });
  afterEach(() => engine.close());

  it.each([
    ['another host', { connection_url: URL.replace('db:', 'evil:') }],
    ['another port', { connection_url: URL.replace('5432', '5433') }],
    ['another host among them', { connection_url: URL.replace('db:5432', 'db:5432,evil:5432') }],
    ['a host that comes before the other', { connection_url: `${URL}&hostaddr=192.0.2.1` }],
    ['another user', { username: 'evil' }],
    ['another user in the address', { connection_url: URL.replace('{{username}}', 'evil') }],
    ['a server that is judged less', { connection_url: URL.replace('verify-ca', 'require') }],
    ['another authority', { tls_ca: 'of somebody else' }],
    ['another CA file', { connection_url: `${URL}&sslrootcert=/other.pem` }],
    ['an address without it, to put it back later', { connection_url: 'host=evil user=keeper password=x' }],
  ])('is not sent to %s', async (_, change) => {
    await expect(engine.update('config/shop', change)).rejects.toThrow('password must be sent again when');
    expect((await engine.stored()).get('config/shop')).toContain(URL);
    await engine.update('config/shop', { ...change, password: 'keeper-pw' });
  });

  it.each([
    'host=db port=5432 sslmode=verify-ca user={{password}}',
    `${URL}&application_name={{password}}`,
    URL.replace('/shop', '/{{password}}'),
  ])('stands for nothing else: %s', async (url) => {
    const wrong = '{{password}} may be used only as the password';
    await expect(engine.update('config/shop', { connection_url: url })).rejects.toThrow(wrong);
    await expect(engine.update('config/shop', { connection_url: url, disable_escaping: true })).rejects.toThrow(wrong);
  });

  it('is dropped where a URL with credentials of its own changes, so that no later URL can use it', async () => {
    const own = 'postgresql://keeper:own-pw@db:5432/shop';
    await engine.update('config/shop', { connection_url: own, password: 'keeper-pw', disable_escaping: true });
    await engine.update('config/shop', { connection_url: own, username: '', disable_escaping: false });
    expect((await engine.stored()).get('config/shop')).not.toContain('keeper-pw');
  });

  it('stays where the rest changes', async () => {
    await engine.update('config/shop', {
      connection_url: URL.replace('/shop', '/other').replace('verify-ca', 'verify-full'),
      allowed_roles: '*',
    });
    expect((await engine.stored()).get('config/shop')).toContain('keeper-pw');
  });
});

describe('the password of a static role', () => {
  it('is sent to no other server by a connection that is self-managed', async () => {
    const engine = await openEngine(new DatabaseEngine());
    const plugin = { plugin_name: 'postgresql-database-plugin', allowed_roles: '*' };
    const own = { ...plugin, self_managed: true, connection_url: URL };
    const evil = { ...own, connection_url: URL.replace('db:', 'evil:') };
    const role = { username: 'clerk', rotation_period: '1h', skip_import_rotation: true };
    await engine.update('config/own', own);
    await engine.update('static-roles/clerk', { ...role, db_name: 'own', password: 'clerk-pw' });
    const refusal = 'the password of the static role "clerk" would be sent to another server';
    await expect(engine.update('config/own', evil)).rejects.toThrow(refusal);
    await engine.update('config/own', { ...own, max_open_connections: 2 });
    await engine.update('config/own', { ...evil, self_managed: false, verify_connection: false });
    await expect(engine.update('config/own', { self_managed: true })).rejects.toThrow(refusal);
    await engine.delete('config/own');
    await expect(engine.update('config/own', evil)).rejects.toThrow(refusal);
    await engine.update('config/evil', evil);
    await expect(engine.update('static-roles/clerk', { db_name: 'evil' })).rejects.toThrow(
      'password must be sent again',
    );
    await engine.close();
  });
});

describe.each([
  ['mongodb', 'mongodb://u:hunter2@db/admin'],
  ['mssql', 'server=db;user id=u;pwd=hunter2'],
  ['mysql', 'u:hunter2@tcp(db:3306)/'],
  ['postgresql', 'host=db user=u password=hunter2'],
])('a password in the connection_url of %s', (type, url) => {
  let engine: OpenEngine;
  const host = { host: 'db', port: 1, username: 'a', password: 'b' };
  const write = (to: string, fields: object) =>
    engine.update('config/db', { plugin_name: `${to}-database-plugin`, verify_connection: false, ...fields });
  const read = async () => (await engine.read('config/db'))?.data?.connection_details as object;
  beforeEach(async () => {
    engine = await openEngine(new DatabaseEngine(), { system: { hostsWithoutTls: () => ['db'] } });
    await write(type, { connection_url: url });
  });
  afterEach(() => engine.close());

  it('is not kept for another driver', async () => {
    for (const to of ['mongodb', 'mssql', 'mysql', 'postgresql', 'redis', 'influxdb'].filter((each) => each !== type))
      await expect(write(to, host)).rejects.toThrow('connection_url must be sent again');
    await write('redis', { ...host, connection_url: '' });
    expect((await engine.stored()).get('config/db')).not.toContain('hunter2');
  });

  it('is not shown by a driver that reads no URL', async () => {
    await write('redis', { ...host, connection_url: url });
    expect(await read()).toMatchObject({ connection_url: 'xxxxx' });
  });

  it('is not replaced by its mask', async () => {
    await expect(write(type, await read())).rejects.toThrow('connection_url: the value is masked');
    expect((await engine.stored()).get('config/db')).toContain('hunter2');
  });
});
