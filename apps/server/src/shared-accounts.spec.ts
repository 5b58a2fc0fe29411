/* Which records count as sharing an account. Each rejection comes before a connection, so no server is needed. */
import { generateKeyPairSync } from 'node:crypto';
import { InmemBackend } from '@coffer/storage';
import { NamespaceClient } from './shared-accounts.fixture.ts';
import { wholeNode } from './whole-node.fixture.ts';
import type { Data } from './whole-node.fixture.ts';

const server = await wholeNode(new InmemBackend(), 1 << 24);
afterAll(server.close);

let namespaces = 0;
const namespaceWith = (mounts: Readonly<Record<string, string>>): Promise<NamespaceClient> =>
  new NamespaceClient(server).child(`team-${String(++namespaces)}`, mounts);

const LOGIN = { username: 'keeper', password: 'keeper-pw', verify_connection: false, allowed_roles: '*' };
const ROLE = { db_name: 'shop', username: 'app', rotation_period: '1h', skip_import_rotation: true };

const connection = (plugin: string, url: string): Data => ({
  ...LOGIN,
  plugin_name: `${plugin}-database-plugin`,
  connection_url: url.replace('@', '{{username}}:{{password}}@'),
});
const postgresql = (place: string): Data => connection('postgresql', `postgresql://@${place}?sslmode=disable`);
const mysql = (place: string): Data => connection('mysql', `@tcp(${place})/?tls=false`);
const mongodb = (place: string): Data => connection('mongodb', `mongodb://@${place}?tls=false`);
const mssql = (place: string): Data => connection('mssql', `sqlserver://@${place}?encrypt=disable`);
const redis = (host: string): Data => ({ ...LOGIN, plugin_name: 'redis-database-plugin', host, port: 1, tls: false });

async function twoMounts(one = postgresql('db.invalid/shop'), other = one): Promise<NamespaceClient> {
  const client = await namespaceWith({ one: 'database', other: 'database' });
  await client.write('one/config/shop', one);
  await client.write('other/config/shop', other);
  return client;
}

describe('a database account', () => {
  it.each([
    [postgresql('db.invalid/shop'), postgresql('DB.invalid.:5432/billing')],
    [postgresql('localhost:1/shop'), postgresql('[0:0:0:0:0:0:0:1]:1/shop')],
    [postgresql('a.invalid,b.invalid/shop'), postgresql('b.invalid/shop')],
    [mysql('db.invalid'), mysql('DB.invalid:3306')],
    [mongodb('a.invalid,b.invalid/shop'), mongodb('B.invalid:27017/shop')],
    [mssql('db.invalid'), mssql('DB.invalid:1433')],
    [redis('localhost'), redis('127.0.0.1')],
  ])('has one owner, however its server is spelled (%#)', async (one, other) => {
    const client = await twoMounts(one, other);
    await client.write('one/static-roles/first', ROLE);
    await expect(client.write('other/static-roles/second', ROLE)).rejects.toThrow(/^400 .*one\/static-roles\/first/);
    await expect(client.read('other/static-roles/second')).rejects.toThrow('404');
    await expect(client.write('one/rotate-root/shop')).rejects.toThrow(/^400 .*other\/config\/shop/);
  });

  it('has one owner if it is the alternate user of a role', async () => {
    const client = await twoMounts();
    const alternating = { ...ROLE, alternate_username: 'second' };
    await client.write('one/static-roles/first', alternating);
    for (const sent of [{ username: 'second' }, { username: 'third', alternate_username: 'app' }])
      await expect(client.write('other/static-roles/next', { ...ROLE, ...sent })).rejects.toThrow(
        'one/static-roles/first',
      );
    await expect(client.write('other/config/shop', { username: 'second', password: 'pw' })).rejects.toThrow(
      'is rotated by',
    );
    await client.write('other/static-roles/next', { ...ROLE, username: 'third' });
    const taken = client.write('one/static-roles/first', { alternate_username: 'third' });
    await expect(taken).rejects.toThrow(/alternate_username: .*other\/static-roles\/next/);
    await client.write('one/static-roles/first', { alternate_username: '' });
    await client.write('other/static-roles/last', { ...ROLE, username: 'second' });
  });

  const ofHost = { rotation_statements: `ALTER USER '{{name}}'@'10.%' IDENTIFIED BY '{{password}}'` };
  it.each([
    ['port', postgresql('db.invalid/shop'), postgresql('db.invalid:5433/shop'), {}],
    ['case', postgresql('db.invalid/shop'), postgresql('db.invalid/shop'), { username: 'App' }],
    ['client host', mysql('db.invalid'), mysql('db.invalid'), ofHost],
    ['database', mongodb('db.invalid/shop'), mongodb('db.invalid/billing'), {}],
  ])('is not that with another %s', async (_, one, other, fields) => {
    const client = await twoMounts(one, other);
    await client.write('one/static-roles/first', ROLE);
    await client.write('other/static-roles/second', { ...ROLE, ...fields });
    expect(await client.read('other/static-roles/second')).toMatchObject({ db_name: 'shop' });
  });

  it("is not both a connection's and a static role's, in either order", async () => {
    const client = await twoMounts(undefined, { ...postgresql('db.invalid/shop'), username: 'clerk' });
    await expect(client.write('one/static-roles/a', { ...ROLE, username: 'clerk' })).rejects.toThrow(
      'other/config/shop',
    );
    await client.write('one/static-roles/a', ROLE);
    for (const mount of ['one', 'other'])
      await expect(client.write(`${mount}/config/shop`, { username: 'app', password: 'x' })).rejects.toThrow(
        'rotated by one/static-roles/a',
      );
    await client.send('delete', 'one/static-roles/a');
    await client.write('other/config/shop', { username: 'app', password: 'x' });
  });

  it('gets no second owner by a change of address', async () => {
    const client = await twoMounts(undefined, postgresql('elsewhere.invalid/shop'));
    await client.write('one/static-roles/first', ROLE);
    await client.write('other/static-roles/second', ROLE);
    await expect(client.write('other/config/shop', postgresql('db.invalid/shop'))).rejects.toThrow(
      'static-roles/first',
    );
    await client.write('one/config/shop', postgresql('third.invalid/shop'));
    await client.write('other/config/shop', postgresql('db.invalid/shop'));
  });

  it('is not both shared and on a schedule, in either order', async () => {
    const client = await twoMounts();
    await expect(client.write('one/config/shop', { rotation_period: '1h' })).rejects.toThrow('other/config/shop');
    await client.write('other/config/shop', { username: 'clerk', password: 'x' });
    await client.write('one/config/shop', { rotation_period: '1h' });
    await expect(client.write('one/config/more', postgresql('db.invalid/more'))).rejects.toThrow('one/config/shop');
    await client.write('one/config/shop', { disable_automated_rotation: true });
    await client.write('one/config/more', postgresql('db.invalid/more'));
  });

  it('gets exactly one of several concurrent owners', async () => {
    const client = await twoMounts();
    const paths = ['one', 'other'].flatMap((mount) => ['a', 'b', 'c'].map((name) => `${mount}/static-roles/${name}`));
    const results = await Promise.allSettled(paths.map((path) => client.write(path, ROLE)));
    expect(results.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
  });

  it('is free again after a failed write, and after its mount is disabled', async () => {
    const client = await twoMounts();
    await client.write('one/config/shop', { allowed_roles: 'first' });
    await expect(client.write('one/static-roles/failed', ROLE)).rejects.toThrow('not an allowed role');
    await client.write('one/static-roles/first', ROLE);
    await expect(client.write('other/static-roles/second', ROLE)).rejects.toThrow('static-roles/first');
    await client.send('delete', 'sys/mounts/one');
    await client.write('other/static-roles/second', ROLE);
  });

  it('does not reveal an owner that the caller cannot read, or one of another namespace', async () => {
    const client = await twoMounts();
    await client.write('one/static-roles/payroll', ROLE);
    const limited = await client.limitedTo('other/');
    const error = String(await limited.write('other/static-roles/second', ROLE).catch((reason: unknown) => reason));
    expect(error).toContain('another role or configuration of this namespace');
    expect(error).not.toMatch(/payroll|one\//);
    await (await twoMounts()).write('other/static-roles/second', ROLE);
  });

  it('may have imported duplicates, which stay writable and are not rotated', async () => {
    const client = await twoMounts();
    const imported = { db_name: 'shop', username: 'app', password: 'pw', rotation_period: '1h' };
    for (const name of ['first', 'second']) await client.write(`one/import/static-roles/${name}`, imported);
    await client.write('one/static-roles/second', { rotation_period: '2h' });
    await expect(client.write('one/rotate-role/second')).rejects.toThrow(/^400 .*one\/static-roles\/first/);
    expect(await client.read('one/static-creds/first')).toMatchObject({ password: 'pw' });
  });
});

describe('an LDAP bind account', () => {
  const bind = (url: string, binddn: string): Data => ({ url, binddn, bindpass: 'pw', userdn: 'dc=corp,dc=test' });
  const DN = 'cn=svc,ou=apps,dc=corp,dc=test';

  it.each([
    ['ldaps://DC.invalid:636', 'CN=Svc, OU=Apps, DC=corp, DC=test'],
    ['ldaps://other.invalid,ldaps://dc.invalid.', 'cn=\\73vc,ou=apps,dc=corp,dc=test'],
    ['ldaps://dc.invalid:3269', 'SVC@corp.test'],
    ['ldaps://dc.invalid', 'CORP\\svc'],
  ])('is shared with %s and %s', async (url, name) => {
    const client = await namespaceWith({ ldap: 'ldap', 'auth/kerberos': 'kerberos' });
    await client.write('ldap/config', bind('ldaps://dc.invalid', DN));
    await client.write('auth/kerberos/config/ldap', bind(url, name));
    await expect(client.write('ldap/rotate-root')).rejects.toThrow(/^400 .*auth\/kerberos\/config\/ldap/);
  });

  it('is not shared with an entry of the same name in another unit', async () => {
    const client = await namespaceWith({ ldap: 'ldap', 'auth/ldap': 'ldap' });
    await client.write('ldap/config', { ...bind('ldaps://dc.invalid', DN), rotation_period: '1h' });
    await expect(client.write('auth/ldap/config', bind('ldaps://dc.invalid', DN))).rejects.toThrow('ldap/config');
    await client.write('auth/ldap/config', bind('ldaps://dc.invalid', DN.replace('apps', 'people')));
  });
});

describe('a cloud credential', () => {
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const pem = privateKey.export({ type: 'pkcs8', format: 'pem' });
  const google = (id: string): Data => ({
    credentials: JSON.stringify({ client_email: 'a@p.iam.gserviceaccount.com', private_key_id: id, private_key: pem }),
  });
  const aws = (id: string): Data => ({ access_key: id, secret_key: 'secret' });
  const azure = (secret: string): Data => ({ tenant_id: 't', client_id: 'c', client_secret: secret });

  it.each([
    { type: 'aws', configs: ['config/root', 'config/client'], rotate: 'config/rotate-root', fields: aws },
    { type: 'gcp', configs: ['config', 'config'], rotate: 'config/rotate-root', fields: google },
    { type: 'azure', configs: ['config', 'config'], rotate: 'rotate-root', fields: azure },
  ])('of two $type mounts is rotated by neither', async ({ type, configs, rotate, fields }) => {
    const client = await namespaceWith({ cloud: type, 'auth/cloud': type });
    const engine = `cloud/${configs[0] ?? ''}`;
    const method = `auth/cloud/${configs[1] ?? ''}`;
    const own = type === 'azure' ? [{ subscription_id: 's' }, { resource: 'https://management.invalid/' }] : [];
    await client.write(engine, { ...fields('one'), ...own[0] });
    await client.write(method, { ...fields('one'), ...own[1] });
    await expect(client.write(engine, { rotation_period: '1h' })).rejects.toThrow(`used by ${method}`);
    await expect(client.write(`cloud/${rotate}`)).rejects.toThrow(`used by ${method}`);
    await expect(client.write(`auth/cloud/${rotate}`)).rejects.toThrow(`used by ${engine}`);
    await client.write(method, { ...fields('other'), ...own[1], rotation_period: '1h' });
    await client.write(engine, { rotation_period: '1h' });
  });
});
