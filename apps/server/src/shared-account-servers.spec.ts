/* Real servers judge whether anybody is locked out, and whether the way out of each rejection works. */
import { InmemBackend } from '@coffer/storage';
import {
  REDIS_ADMIN,
  SLAPD_ADMIN,
  runMariadb,
  runMoto,
  runPostgresqlWithPasswords,
  runRedis,
  runSlapd,
} from '@coffer/testing/databases';
import type { ServerProgram } from '@coffer/testing/databases';
import { spawnSync } from 'node:child_process';
import { NamespaceClient } from './shared-accounts.fixture.ts';
import { wholeNode } from './whole-node.fixture.ts';
import type { Data } from './whole-node.fixture.ts';

const SLOW_MS = 120_000;
const server = await wholeNode(new InmemBackend(), 1 << 24);
const root = new NamespaceClient(server);
const programs: ServerProgram[] = [];
afterAll(async () => {
  await server.close();
  for (const program of programs) await program.remove();
});

const USERS = ['keeper', 'clerk', 'app', 'twin'];

/** Each starts a server on which the users have the password `pw`, and returns the fields of a connection. */
const DATABASES: Readonly<Record<string, () => Promise<Data>>> = {
  async postgresql() {
    const database = await runPostgresqlWithPasswords();
    programs.push(database.program);
    for (const user of USERS) database.run(`CREATE ROLE ${user} SUPERUSER LOGIN PASSWORD 'pw'`);
    const place = `127.0.0.1:${String(database.port)}/postgres?sslmode=disable`;
    return { connection_url: `postgresql://{{username}}:{{password}}@${place}` };
  },
  async mysql() {
    const database = await runMariadb();
    programs.push(database.program);
    for (const user of USERS) database.run(`GRANT ALL ON *.* TO '${user}'@'%' IDENTIFIED BY 'pw' WITH GRANT OPTION`);
    return { connection_url: `{{username}}:{{password}}@tcp(127.0.0.1:${String(database.port)})/` };
  },
  async redis() {
    const { port, program } = await runRedis();
    programs.push(program);
    const login = ['-p', String(port), '--user', REDIS_ADMIN.username, '--pass', REDIS_ADMIN.password];
    for (const user of USERS) spawnSync('redis-cli', [...login, 'ACL', 'SETUSER', user, 'on', '>pw', '+@all']);
    return { host: '127.0.0.1', port };
  },
};

it.each(Object.entries(DATABASES))(
  'locks nobody out of %s',
  async (name, start) => {
    const client = await root.child(name, { one: 'database', other: 'database' });
    const place = { ...(await start()), plugin_name: `${name}-database-plugin`, allowed_roles: '*' };
    for (const mount of ['one', 'other'])
      await client.write(`${mount}/config/shop`, { ...place, username: 'keeper', password: 'pw' });
    await expect(client.write('one/rotate-root/shop')).rejects.toThrow('other/config/shop');
    await client.write('other/check/shop');
    await client.write('other/config/shop', { username: 'clerk', password: 'pw' });
    for (const mount of ['one', 'other', 'one']) await client.write(`${mount}/rotate-root/shop`);
    for (const mount of ['one', 'other']) await client.write(`${mount}/check/shop`);

    const role = { db_name: 'shop', username: 'app', rotation_period: '1h' };
    const paths = ['one/static-roles/a', 'one/static-roles/b', 'other/static-roles/a'];
    const results = await Promise.allSettled(paths.map((path) => client.write(path, role)));
    const created = paths.filter((_, at) => results[at]?.status === 'fulfilled');
    expect(created).toHaveLength(1);
    const { password } = await client.read(String(created[0]).replace('static-roles', 'static-creds'));
    // The write verifies the password, in a namespace that has no owner of the account.
    const judge = await root.child(`${name}-judge`, { db: 'database' });
    await judge.write('db/config/app', { ...place, username: 'app', password });

    const path = String(created[0]);
    await expect(client.write(path, { alternate_username: 'nobody' })).rejects.toThrow('alternate_username: ');
    await client.write(path, { alternate_username: 'twin' });
    await client.write(path.replace('static-roles', 'rotate-role'));
    const next = await client.read(path.replace('static-roles', 'static-creds'));
    await judge.write('db/config/twin', { ...place, username: 'twin', password: next.password });
    await judge.write('db/check/app');
  },
  SLOW_MS,
);

it(
  'leaves a deleted connection able to revoke its leases',
  async () => {
    const client = await root.child('former', { one: 'database', other: 'database' });
    const place = {
      ...(await DATABASES.postgresql?.()),
      plugin_name: 'postgresql-database-plugin',
      allowed_roles: '*',
    };
    const creation_statements = `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`;
    const login = { ...place, username: 'keeper', password: 'pw' };
    await client.write('one/config/shop', login);
    await client.write('one/config/admin', { ...login, username: 'clerk' });
    for (const mount of ['one', 'other']) {
      await client.write(`${mount}/config/billing`, login);
      await client.write(`${mount}/roles/app`, { db_name: 'billing', creation_statements });
      await client.read(`${mount}/creds/app`);
      await client.send('delete', `${mount}/config/billing`);
    }
    const revoke = (mount: string): Promise<unknown> =>
      client.write(`sys/leases/revoke-prefix/${mount}`, { sync: true });
    await expect(client.write('one/rotate-root/shop')).rejects.toThrow('leases that other/config/billing issued');
    await revoke('other');
    await client.write('one/rotate-root/shop');
    await client.send('delete', 'one/config/shop');
    const role = { db_name: 'admin', username: 'keeper', rotation_period: '1h' };
    await expect(client.write('one/static-roles/keeper', role)).rejects.toThrow(
      'leases that one/config/billing issued',
    );
    await revoke('one');
    await client.write('one/static-roles/keeper', role);
  },
  SLOW_MS,
);

it(
  'locks nobody out of a directory',
  async () => {
    const dnOf = (name: string): string => `cn=${name},dc=example,dc=com`;
    const people = ['svc', 'login', 'app', 'ann'].map(
      (name) => `dn: ${dnOf(name)}\nobjectClass: person\ncn: ${name}\nsn: ${name}\nuserPassword: pw\n`,
    );
    const top = 'dn: dc=example,dc=com\nobjectClass: dcObject\nobjectClass: organization\no: example\ndc: example\n';
    const { port, program } = await runSlapd({ ldif: [top, ...people].join('\n') });
    programs.push(program);
    const client = await root.child('ldap', { ldap: 'ldap', admin: 'ldap', second: 'ldap', 'auth/ldap': 'ldap' });
    const place = { url: `ldap://127.0.0.1:${String(port)}`, userdn: 'dc=example,dc=com' };
    const logIn = (): Promise<unknown> => client.write('auth/ldap/login/ann', { password: 'pw' });

    for (const mount of ['ldap', 'auth/ldap'])
      await client.write(`${mount}/config`, { ...place, binddn: dnOf('svc'), bindpass: 'pw' });
    await expect(client.write('ldap/rotate-root')).rejects.toThrow('used by auth/ldap/config');
    await expect(client.write('auth/ldap/config/rotate-root')).rejects.toThrow('used by ldap/config');
    await logIn();
    await client.write('auth/ldap/config', { binddn: dnOf('login'), bindpass: 'pw' });
    await client.write('ldap/rotate-root');
    await client.write('auth/ldap/config/rotate-root');
    await logIn();

    for (const mount of ['admin', 'second'])
      await client.write(`${mount}/config`, { ...place, binddn: SLAPD_ADMIN.dn, bindpass: SLAPD_ADMIN.password });
    const role = (username: string): Data => ({ username, rotation_period: '1h' });
    const library = (names: string): Data => ({ service_account_names: names });
    await expect(client.write('admin/static-role/a', role('LOGIN'))).rejects.toThrow('used by auth/ldap/config');
    await expect(client.write('admin/library/a', library('ann,login'))).rejects.toThrow('used by auth/ldap/config');
    await logIn();
    await client.write('admin/library/team/a', library('app'));
    await expect(client.write('second/static-role/a', role('app'))).rejects.toThrow('used by admin/library/team/a');
    await expect(client.write('auth/ldap/config', { binddn: dnOf('app'), bindpass: 'x' })).rejects.toThrow('library');
    await client.send('delete', 'admin/library/team/a');
    await client.write('second/static-role/team/a', role('app'));
    await client.write('second/rotate-role/team/a');
    await expect(client.write('admin/library/a', library('app'))).rejects.toThrow('used by second/static-role/team/a');

    await client.write('admin/library/b', library('ann'));
    await client.write('admin/library/b/check-out');
    for (const mount of ['admin', 'second']) await client.send('delete', `${mount}/config`);
    await client.write('auth/ldap/config', { binddn: SLAPD_ADMIN.dn, bindpass: SLAPD_ADMIN.password });
    await expect(client.write('auth/ldap/config/rotate-root')).rejects.toThrow('leases that admin/config issued');
  },
  SLOW_MS,
);

it(
  'takes no IAM user from another mount',
  async () => {
    const moto = await runMoto();
    programs.push(moto.program);
    const authorization = 'AWS4-HMAC-SHA256 Credential=id/20200101/us-east-1/iam/aws4_request';
    const body = new URLSearchParams({ Action: 'CreateUser', UserName: 'robot', Version: '2010-05-08' });
    expect((await fetch(moto.url, { method: 'POST', headers: { authorization }, body })).status).toBe(200);
    const client = await root.child('aws', { one: 'aws', other: 'aws' });
    const place = { region: 'us-east-1', iam_endpoint: moto.url, sts_endpoint: moto.url };
    for (const mount of ['one', 'other'])
      await client.write(`${mount}/config/root`, { ...place, access_key: 'id', secret_key: 'secret' });
    const role = { username: 'robot', rotation_period: '1h' };
    await client.write('one/static-roles/robot', role);
    await expect(client.write('other/static-roles/robot', role)).rejects.toThrow('used by one/static-roles/robot');
    const { access_key, secret_key } = await client.read('one/static-creds/robot');
    await expect(client.write('other/config/root', { access_key, secret_key })).rejects.toThrow(
      'one/static-roles/robot',
    );
  },
  SLOW_MS,
);
