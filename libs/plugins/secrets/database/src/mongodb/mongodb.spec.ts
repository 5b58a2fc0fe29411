import dns from 'node:dns';
import { readFileSync } from 'node:fs';
import { mock } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { systemClock } from '@coffer/kernel';
import { eventually, openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { TestAuthority, runMongodb } from '@coffer/testing/databases';
import type { RunningMongodb } from '@coffer/testing/databases';
import { DatabaseEngine } from '../database.engine.ts';
import { SYSTEM } from '../engine-world.fixture.ts';
import { MongodbDriver } from './mongodb.driver.ts';
import { ROOT, command, createRoot, letsIn, settingsFor, startMongodb, urlOf } from './mongodb.fixture.ts';

const pem = (...files: string[]): string => files.map((file) => readFileSync(file, 'utf8')).join('\n');

describe('the engine with MongoDB', () => {
  let authority: TestAuthority;
  let server: RunningMongodb;
  let engine: OpenEngine;
  const connect = (name: string, more: object = {}) =>
    engine.update(`config/${name}`, {
      ...{ plugin_name: 'mongodb-database-plugin', connection_url: urlOf(server.port), allowed_roles: '*' },
      ...ROOT,
      ...more,
    });
  const createUser = (database: string, name: string, roles: readonly object[] = []) =>
    command(server.port, database, { createUser: name, pwd: 'first', roles });

  beforeAll(async () => {
    authority = await TestAuthority.create();
    server = await startMongodb({ tls: await authority.issue('server') });
    engine = await openEngine(new DatabaseEngine(), { system: SYSTEM });
    await connect('main');
  });
  afterAll(async () => {
    await engine.close();
    await server.program.remove();
    authority.remove();
  });

  it('drops a user in the database that it was created in, also after the role has changed', async () => {
    const authenticationRestrictions = [{ clientSource: ['127.0.0.1'] }];
    const roles = [{ role: 'read' }, { role: 'readWrite', db: 'logs' }];
    const statement = JSON.stringify({ db: 'shop', roles, authenticationRestrictions });
    await engine.update('roles/a.b', { db_name: 'main', creation_statements: btoa(statement) });
    const creds = await engine.read('creds/a.b');
    const { username, password } = creds?.data ?? {};
    expect(username).toMatch(/^v-.*-a-b-\w{20}-\d+$/);
    const found = await command(server.port, 'shop', { usersInfo: username, showAuthenticationRestrictions: true });
    const granted: unknown = expect.arrayContaining([{ role: 'read', db: 'shop' }, roles[1]]);
    expect(found.users).toMatchObject([{ roles: granted, authenticationRestrictions }]);
    expect(await letsIn(server.port, username, password, 'shop')).toBe(true);
    await engine.update('roles/a.b', { creation_statements: '{"roles":["read"]}' });
    await engine.revoke(creds);
    expect(await letsIn(server.port, username, password, 'shop')).toBe(false);
  });

  it.each(['{"db":"admin","dropUser":"{{name}}"}', '{"db":"a.b"}', 'db.dropUser("{{name}}")'])(
    'drops a user, also twice, with the revocation statement %s',
    async (revocation_statements) => {
      await engine.update('roles/odd', {
        db_name: 'main',
        creation_statements: '{"roles":["read"]}',
        revocation_statements,
      });
      const creds = await engine.read('creds/odd');
      await engine.revoke(creds);
      expect(await letsIn(server.port, creds?.data?.username, creds?.data?.password)).toBe(false);
      await engine.revoke(creds);
    },
  );

  it('leaves an existing user alone whose name a template generates', async () => {
    await createUser('shop', 'taken');
    await connect('named', { username_template: '{{.RoleName}}' });
    await engine.update('roles/taken', { db_name: 'named', creation_statements: '{"db":"shop","roles":["read"]}' });
    await expect(engine.read('creds/taken')).rejects.toThrow('that user already exists');
    expect(await letsIn(server.port, 'taken', 'first', 'shop')).toBe(true);
  });

  it("rotates a static role in the URL's database, and the root user in authSource", async () => {
    await createUser('shop', 'batch');
    await createUser('admin', 'steward', [{ role: 'userAdminAnyDatabase', db: 'admin' }]);
    const url = urlOf(server.port, 'shop?authSource=admin');
    await connect('shop', { connection_url: url, username: 'steward', password: 'first' });
    await engine.update('rotate-root/shop', {});
    expect(await letsIn(server.port, 'steward', 'first')).toBe(false);
    const role = { db_name: 'shop', username: 'batch', rotation_period: '1h', rotation_statements: '{"db":"a"}' };
    await engine.update('static-roles/batch', role);
    expect(engine.warnings).toEqual(['rotation_statements have no effect with mongodb-database-plugin']);
    const { password } = (await engine.read('static-creds/batch'))?.data ?? {};
    expect(await letsIn(server.port, 'batch', password, 'shop')).toBe(true);

    await createUser('shop', 'twin');
    const unknown = { ...role, username: 'nobody', alternate_username: 'twin' };
    await expect(engine.update('static-roles/other', unknown)).rejects.toThrow('has no user "nobody"');
    await engine.update('static-roles/batch', { alternate_username: 'twin' });
    await engine.update('rotate-role/batch');
    const next = (await engine.read('static-creds/batch'))?.data;
    expect(await letsIn(server.port, 'twin', next?.password, 'shop')).toBe(true);
    expect(await letsIn(server.port, 'batch', password, 'shop')).toBe(true);
  });

  it('sends the write concern, and warns of statements that it does not run', async () => {
    await connect('concern', { write_concern: '{"w":3}' });
    const role = { db_name: 'concern', creation_statements: ['{"roles":["read"]}', '{"roles":["root"]}'] };
    await engine.update('roles/concern', role);
    expect(engine.warnings).toEqual([
      'creation_statements after the first have no effect with mongodb-database-plugin',
    ]);
    await expect(engine.read('creds/concern')).rejects.toThrow(/'w' > 1/);
  });

  it('verifies the server certificate and its name', async () => {
    const url = urlOf(server.port, '?tls=true');
    await expect(connect('tls', { connection_url: url })).rejects.toThrow(/certificate/);
    await connect('tls', { connection_url: `${url}&tlsInsecure=true` });
    await connect('tls', { tls_ca: pem(authority.caFile) });
    await expect(connect('tls', { tls_server_name: 'other.example' })).rejects.toThrow(/altnames/);
  });

  it('logs in with a client certificate', async () => {
    const { certFile, keyFile, caFile } = await authority.issue('coffer');
    const url = `mongodb://@127.0.0.1:${String(server.port)}/admin`;
    const fields = { connection_url: url, tls_ca: pem(caFile), tls_certificate_key: pem(certFile, keyFile) };
    await expect(connect('x509', fields)).rejects.toThrow('CN=coffer');
    await command(server.port, '$external', { createUser: 'CN=coffer', roles: [{ role: 'root', db: 'admin' }] });
    await connect('x509', fields);
    await engine.update('roles/x509', { db_name: 'x509', creation_statements: '{"roles":["read"]}' });
    const { username, password } = (await engine.read('creds/x509'))?.data ?? {};
    expect(await letsIn(server.port, username, password)).toBe(true);
  });

  it('connects to a Unix socket', async () => {
    const url = `mongodb://{{username}}:{{password}}@${encodeURIComponent(server.socket)}`;
    const driver = new MongodbDriver(settingsFor(url), { clock: systemClock });
    expect(await driver.hasUser('root', new AbortController().signal)).toBe(true);
    driver.close();
  });

  it('takes hosts and authSource from DNS for mongodb+srv://', async () => {
    let name = 'a.db.localhost';
    const records = (_: string, type: string) =>
      Promise.resolve(type === 'SRV' ? [{ name, port: server.port }] : [['authSource=admin']]);
    const resolve = mock.method(dns.promises, 'resolve', records);
    const url = 'mongodb+srv://{{username}}:{{password}}@db.localhost/shop?tlsInsecure=true';
    try {
      await connect('srv', { connection_url: url });
      name = 'elsewhere.localhost';
      await expect(connect('srv', { connection_url: url })).rejects.toThrow(/domain/);
    } finally {
      resolve.mock.restore();
    }
  });
});

it('finds the primary of a replica set from a secondary, and follows a failover', async () => {
  const members = await Promise.all([runMongodb({ replicaSet: 'rs' }), runMongodb({ replicaSet: 'rs' })]);
  const [{ port: first }, { port: second }] = members;
  const signal = new AbortController().signal;
  const open = (query: string) => new MongodbDriver(settingsFor(urlOf(second, query)), { clock: systemClock });
  const driver = open('?replicaSet=rs');
  const reaches = (port: number, state: string) =>
    eventually(state, async () => (await command(port, 'admin', { hello: 1 }, null))[state]);
  const create = (name: string) =>
    driver.createUser({ name, password: 'pw', expiresMs: 0, statements: ['{"roles":["read"]}'] }, signal);
  try {
    const member = (port: number, _id: number) => ({ _id, host: `127.0.0.1:${String(port)}` });
    const settings = { electionTimeoutMillis: 600_000, heartbeatIntervalMillis: 200 };
    await command(first, 'admin', { replSetInitiate: { _id: 'rs', members: [member(first, 0)], settings } }, null);
    await reaches(first, 'isWritablePrimary');
    await createRoot(first);
    const both = { _id: 'rs', version: 2, members: [first, second].map(member), settings };
    await command(first, 'admin', { replSetReconfig: both, force: true });
    await reaches(second, 'secondary');
    await create('before');
    await command(first, 'admin', { replSetStepDown: 600, secondaryCatchUpPeriodSecs: 120 });
    // The handover may fail on a busy machine.
    while (!(await command(second, 'admin', { hello: 1 }, null)).isWritablePrimary)
      await command(second, 'admin', { replSetStepUp: 1 }).catch(() => sleep(100));
    await create('after');
    expect(await letsIn(second, 'after', 'pw')).toBe(true);
    await expect(open('?replicaSet=other').verify(signal)).rejects.toThrow('not a member of the replica set "other"');
  } finally {
    driver.close();
    await Promise.all(members.map(({ program }) => program.remove()));
  }
});
