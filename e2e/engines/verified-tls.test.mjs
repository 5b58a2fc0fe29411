/**
 * Passwords go only to a verified server. The test gives its own network namespace a second address, at which a relay
 * stands for another host: it passes the bytes to a real server, and records what Coffer sends.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { TestAuthority, runMariadb, runPostgresql } from '../../libs/testing/dist/databases/index.js';
import { Cluster } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { RELEASE_TIMING, releaseOf, serverCommandOf } from '../releases/releases.mjs';

const HOST = '192.0.2.7';
const PASSWORD = 'steward-canary-7';
const LOGIN = '{{username}}:{{password}}@';

/** The type of a TLS connection's first record. */
const TLS_HANDSHAKE = 0x16;
/** The last release without the rule. */
const LENIENT_RELEASE = releaseOf('62e2d1faf');

const cleanUps = [];
let cluster;
let authority;
let certificates;

before(async () => {
  assert.deepEqual(Object.keys(networkInterfaces()), ['lo'], 'expected a network namespace with loopback only');
  execFileSync('ip', ['address', 'replace', `${HOST}/32`, 'dev', 'lo'], { env: { PATH: '/usr/sbin:/sbin:/usr/bin' } });
  authority = await TestAuthority.create();
  cleanUps.push(() => authority.remove());
  certificates = {
    good: await authority.issue('server', HOST),
    wrongName: await authority.issue('server', 'other.test'),
    selfSigned: await selfSigned(),
  };
  cluster = await Cluster.start({ nodes: 1 });
  cleanUps.push(() => cluster.stop());
  await cluster.must('POST', 'sys/mounts/db', { type: 'database' });
});
after(async () => {
  for (const cleanUp of cleanUps.reverse()) await cleanUp();
});

async function selfSigned() {
  const files = await authority.issue('self-signed', HOST);
  const request = ['req', '-x509', '-subj', '/CN=server', '-addext', `subjectAltName=IP:${HOST}`];
  execFileSync('openssl', [...request, '-key', files.keyFile, '-out', files.certFile], { stdio: 'pipe' });
  return files;
}

/** Listens on the other address, and collects what clients send. */
async function relayTo(port) {
  const sent = [];
  const server = createServer((client) => {
    const upstream = connect(port, '127.0.0.1');
    client.on('data', (bytes) => sent.push(bytes));
    client.on('error', () => upstream.destroy());
    upstream.on('error', () => client.destroy());
    client.pipe(upstream).pipe(client);
  });
  await once(server.listen(0, HOST), 'listening');
  server.unref();
  return { address: `${HOST}:${server.address().port}`, sent: () => Buffer.concat(sent).toString('latin1') };
}

const POSTGRESQL = {
  plugin: 'postgresql-database-plugin',
  urlOf: (address, query) => `postgresql://${LOGIN}${address}/postgres?${query}`,
  unverified: 'sslmode=require',
  plaintext: 'sslmode=disable',
  create: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`,
  /** It asks for the password in clear text, as an impostor would. */
  async start(certificate) {
    const server = await runPostgresql(undefined, certificate);
    const { folder } = server.program;
    writeFileSync(join(folder, 'data', 'pg_hba.conf'), 'local all all trust\nhost all all all password\n');
    server.run(`CREATE ROLE steward SUPERUSER LOGIN PASSWORD '${PASSWORD}'`);
    server.run(`ALTER SYSTEM SET log_connections = on`);
    server.run('SELECT pg_reload_conf()');
    const log = () => readFileSync(join(folder, 'server.log'), 'utf8');
    return { ...server, hasSeenLogin: () => /identity="steward"|user "steward"/.test(log()) };
  },
};

const MARIADB = {
  plugin: 'mysql-database-plugin',
  urlOf: (address, query) => `${LOGIN}tcp(${address})/?${query}`,
  unverified: 'tls=skip-verify',
  plaintext: 'tls=false',
  create: `CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'`,
  async start(certificate) {
    const server = await runMariadb(certificate);
    const log = join(server.program.folder, 'general.log');
    server.run(`CREATE USER steward IDENTIFIED BY '${PASSWORD}'; GRANT ALL ON *.* TO steward WITH GRANT OPTION`);
    server.run(`SET GLOBAL general_log_file = '${log}', general_log = 1`);
    return { ...server, hasSeenLogin: () => /Connect\s+steward@/.test(readFileSync(log, 'utf8')) };
  },
};

let connections = 0;

/** Starts a server, and returns what a test does with a connection to it. */
async function databaseWith(t, kind, certificate) {
  const server = await kind.start(certificate);
  t.after(() => server.program.remove());
  const relay = await relayTo(server.port);
  const name = `c${String(++connections)}`;
  const request = (method, path, body) => cluster.request(cluster.nodes[0], method, `db/${path}/${name}`, { body });
  const fields = { plugin_name: kind.plugin, username: 'steward', password: PASSWORD, allowed_roles: '*' };
  await cluster.must('POST', `db/roles/${name}`, { db_name: name, creation_statements: kind.create });
  return {
    name,
    server,
    relay,
    request,
    write: ({ query = '', address = relay.address, path = 'config', ...more } = {}) =>
      request('POST', path, { ...fields, connection_url: kind.urlOf(address, query), ...more }),
    assertRefused({ status, body }, expectedStatus, reason) {
      assert.equal(status, expectedStatus, JSON.stringify(body));
      assert.match(body.errors[0], reason);
      for (const wayOut of ['tls_ca', kind.unverified, kind.plaintext]) assert.ok(body.errors[0].includes(wayOut));
      assert.doesNotMatch(relay.sent(), /steward/);
      assert.equal(server.hasSeenLogin(), false);
    },
    async assertWorks(written) {
      assert.equal(written.status, 204, JSON.stringify(written.body));
      const { status, body } = await request('GET', 'creds');
      assert.equal(status, 200, JSON.stringify(body));
      assert.equal(server.hasSeenLogin(), true);
    },
  };
}

async function listedPaths() {
  const { checks } = (await cluster.must('GET', 'sys/checks')).data;
  return checks.find(({ code }) => code === 'database-tls').findings.map(({ path }) => path);
}

for (const kind of [POSTGRESQL, MARIADB])
  describe(`a ${kind.plugin} connection to another host`, () => {
    const ca = () => ({ tls_ca: readFileSync(authority.caFile, 'utf8') });

    test('sends nothing to a server without TLS, until it states plaintext', async (t) => {
      const database = await databaseWith(t, kind, undefined);
      const reason = /does not support (SSL|secure)/;
      database.assertRefused(await database.write(), 400, reason);
      assert.equal((await database.request('GET', 'config')).status, 404);
      database.assertRefused(await database.write({ verify_connection: false }), 400, /states no TLS mode/);
      assert.equal((await database.request('GET', 'config')).status, 404);
      await database.assertWorks(await database.write({ query: kind.plaintext }));
      assert.match(database.relay.sent(), /steward/);
      await database.assertWorks(await database.write({ address: `127.0.0.1:${database.server.port}` }));
    });

    test('sends nothing to a self-signed certificate, until it states that any will do', async (t) => {
      const database = await databaseWith(t, kind, certificates.selfSigned);
      database.assertRefused(await database.write(), 400, /self-signed certificate/);
      await database.assertWorks(await database.write({ query: kind.unverified }));
      assert.doesNotMatch(database.relay.sent(), /steward/);
    });

    test("sends nothing to the CA's certificate for another name", async (t) => {
      const database = await databaseWith(t, kind, certificates.wrongName);
      database.assertRefused(await database.write(), 400, /certificate/);
      const { status, body } = await database.write(ca());
      assert.deepEqual([status, database.server.hasSeenLogin()], [400, false]);
      assert.match(body.errors[0], /does not match certificate's altnames/);
    });

    test('keeps an imported mode, is listed, and works with its CA', async (t) => {
      const database = await databaseWith(t, kind, certificates.good);
      await database.assertWorks(await database.write({ path: 'import/config' }));
      await database.assertWorks(await database.write());
      assert.deepEqual(await listedPaths(), [`db/config/${database.name}`]);
      await database.assertWorks(await database.write(ca()));
      assert.deepEqual(await listedPaths(), []);
    });
  });

test('a local host in a URL does not exempt the next one', async (t) => {
  const database = await databaseWith(t, POSTGRESQL, undefined);
  const written = await database.write({ address: `127.0.0.1:1,${database.relay.address}` });
  database.assertRefused(written, 400, /does not support SSL/);
});

for (const [type, fieldsOf] of Object.entries({
  redis: (port) => ({ host: HOST, port }),
  influxdb: (port) => ({ host: HOST, port }),
  mongodb: (port) => ({ connection_url: `mongodb://${LOGIN}${HOST}:${port}/admin` }),
}))
  test(`a ${type} connection to another host begins with TLS, and does not fall back`, async (t) => {
    const firstBytes = new Set();
    const server = createServer((client) =>
      client.once('data', (bytes) => {
        firstBytes.add(bytes[0]);
        client.destroy();
      }),
    );
    await once(server.listen(0, HOST), 'listening');
    t.after(() => server.close());
    const login = { plugin_name: `${type}-database-plugin`, username: 'steward', password: PASSWORD };
    const written = cluster.must('POST', `db/config/${type}`, { ...login, ...fieldsOf(server.address().port) });
    await assert.rejects(written, /needs verified TLS.*tls=false/);
    assert.deepEqual([...firstBytes], [TLS_HANDSHAKE]);
  });

describe('PostgreSQL storage on another host', () => {
  async function storageOf(t) {
    const server = await runPostgresql();
    t.after(() => server.program.remove());
    const { address } = await relayTo(server.port);
    return (query) => `storage "postgresql" {\n  connection_url = "postgres://coffer@${address}/postgres${query}"\n}\n`;
  }

  test('must state its mode in a new cluster', async (t) => {
    const stanza = await storageOf(t);
    await assert.rejects(
      Cluster.start({ nodes: 1, storage: () => stanza('') }),
      /sslmode=verify-full.*sslmode=disable/,
    );
    const stated = await Cluster.start({ nodes: 1, storage: () => stanza('?sslmode=disable') });
    await stated.stop();
  });

  test('upgrades once it states its mode, and stored connections keep theirs and are reported', async (t) => {
    const stanza = await storageOf(t);
    const command = await serverCommandOf(LENIENT_RELEASE);
    const old = await Cluster.start({ nodes: 1, command, storage: () => stanza(''), ...RELEASE_TIMING });
    t.after(() => old.stop());
    const [node] = old.nodes;
    const { relay } = await databaseWith(t, MARIADB, undefined);
    const login = { username: 'steward', password: PASSWORD, allowed_roles: '*' };
    const connection = { plugin_name: MARIADB.plugin, connection_url: MARIADB.urlOf(relay.address, ''), ...login };
    await old.must('POST', 'sys/mounts/db', { type: 'database' });
    await old.must('POST', 'db/config/old', connection);
    await old.must('POST', 'db/roles/app', { db_name: 'old', creation_statements: MARIADB.create });
    await old.must('POST', 'db/roles/open', { db_name: 'old', creation_statements: "CREATE USER '{{name}}'" });

    old.configure(node, stanza('?sslmode=disable'));
    await old.upgrade(node);
    await eventually('the data format rises', async () => {
      return (await old.must('GET', 'sys/upgrade/status')).data.data_format >= 8;
    });
    await old.must('POST', 'db/config/old', connection);
    await old.must('GET', 'db/creds/app');
    await assert.rejects(old.must('POST', 'db/config/new', connection), /needs verified TLS/);
    await assert.rejects(old.must('GET', 'db/creds/open'), /has no authentication/);
    const output = async (...args) => (await old.cli(node, ['operator', ...args])).stdout;
    assert.match(await output('check'), /db\/config\/old/);
  });
});
