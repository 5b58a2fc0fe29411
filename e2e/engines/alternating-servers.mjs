/** PostgreSQL, MariaDB and slapd with alternating users, set up by the statements and commands of the manual. */
import assert from 'node:assert/strict';
import { Client as LdapClient } from 'ldapts';
import { createConnection } from 'mysql2/promise';
import pg from 'pg';
import {
  SLAPD_ADMIN,
  runMariadb,
  runPostgresqlWithPasswords,
  runSlapd,
} from '../../libs/testing/dist/databases/index.js';
import { blocksOf } from '../harness/printed-commands.mjs';
import { shell, textOf } from '../harness/printed-examples.mjs';

export const PAGE = 'secrets/alternating-users.md';
const BASE = 'dc=example,dc=com';
const LDIF = [
  `dn: ${BASE}\nobjectClass: dcObject\nobjectClass: organization\ndc: example\no: Example\n`,
  ...['app_a', 'app_b'].map((cn) => `dn: cn=${cn},${BASE}\nobjectClass: person\ncn: ${cn}\nsn: ${cn}\n`),
].join('\n');

/** The first `sql` block after a heading. */
function sqlOf(page, heading) {
  const [, section] = textOf(page).split(`\n## ${heading}\n`);
  assert.ok(section, `${page} has no heading "${heading}"`);
  return /```sql\n([^]*?)```/.exec(section)[1];
}

/** The user of Coffer's connections, as in the manual. */
export const ADMINISTRATOR = { username: 'coffer', password: 'change-me' };

/** By the page's heading. `connect` returns a client with `query` and `end`, and rejects if the login fails. */
const SYSTEMS = {
  PostgreSQL: {
    creds: 'database/static-creds/app',
    start: runPostgresqlWithPasswords,
    async configure(server, write) {
      // The test server's superuser already has the name that the manual gives to Coffer's user.
      for (const sql of [sqlOf('secrets/database.md', 'Setup'), sqlOf(PAGE, 'PostgreSQL')])
        server.run(sql.replaceAll('coffer', 'engine'));
      const connection_url = `postgresql://{{username}}:{{password}}@127.0.0.1:${server.port}/postgres`;
      const connection = { plugin_name: 'postgresql-database-plugin', connection_url };
      await write('database/config/shop', { ...connection, ...ADMINISTRATOR, username: 'engine' });
    },
    async connect(port, { username: user, password }) {
      const client = new pg.Client({ host: '127.0.0.1', port, user, password, database: 'postgres' });
      // A terminated session shows in its next query.
      client.on('error', () => undefined);
      await client.connect();
      return client;
    },
  },
  MariaDB: {
    creds: 'database/static-creds/orders',
    start: runMariadb,
    async configure(server, write) {
      server.run(`CREATE DATABASE shop; ${sqlOf('secrets/database.md', 'MySQL and MariaDB')}`);
      server.run('GRANT PROCESS, CONNECTION ADMIN ON *.* TO coffer; GRANT SELECT ON mysql.user TO coffer');
      server.run(sqlOf(PAGE, 'MariaDB'));
      const connection_url = `{{username}}:{{password}}@tcp(127.0.0.1:${server.port})/`;
      await write('database/config/orders', { plugin_name: 'mysql-database-plugin', connection_url, ...ADMINISTRATOR });
    },
    async connect(port, { username: user, password }) {
      const client = await createConnection({ host: '127.0.0.1', port, user, password, database: 'shop' });
      return client.on('error', () => undefined);
    },
  },
  LDAP: {
    creds: 'ldap/static-cred/app',
    start: () => runSlapd({ ldif: LDIF }),
    async configure({ port }, write) {
      const { dn: binddn, password: bindpass } = SLAPD_ADMIN;
      await write('ldap/config', { url: `ldap://127.0.0.1:${port}`, binddn, bindpass, userdn: BASE });
    },
    async connect(port, { username, password }) {
      const client = new LdapClient({ url: `ldap://127.0.0.1:${port}` });
      try {
        await client.bind(`cn=${username},${BASE}`, password);
      } catch (error) {
        await client.unbind();
        throw error;
      }
      return { query: () => client.search(BASE), end: () => client.unbind() };
    },
  },
};

/** PostgreSQL's `invalid_password`, MariaDB's `ER_ACCESS_DENIED_ERROR` and LDAP's `invalidCredentials`. */
const WRONG_PASSWORD = new Set(['28P01', 'ER_ACCESS_DENIED_ERROR', 49]);

function systemOf({ creds, connect }, server) {
  const run = async (login, sql = 'SELECT 1') => {
    const client = await connect(server.port, login);
    await client.query(sql).finally(() => client.end());
  };
  const works = (login) =>
    run(login).then(
      () => true,
      (error) => (WRONG_PASSWORD.has(error.code) ? false : Promise.reject(error)),
    );
  const role = creds.replace('static-cred', 'static-role');
  const rotate = creds.replace(/static-creds?/, 'rotate-role');
  return { server, creds, role, rotate, run, works, connect: (login) => connect(server.port, login) };
}

/**
 * @param {object} coffer `write` sends a request, and `variables` let the CLI reach the same namespace
 * @param {AsyncDisposableStack} cleanups
 * @returns the systems, by the page's heading
 */
export async function startSystems({ write, variables, folder }, cleanups) {
  for (const type of ['database', 'ldap']) await write(`sys/mounts/${type}`, { type });
  const systems = {};
  for (const [heading, system] of Object.entries(SYSTEMS)) {
    const server = await system.start();
    cleanups.defer(() => server.program.remove());
    await system.configure(server, write);
    await shell(blocksOf(PAGE, heading).join('\n'), folder, variables);
    systems[heading] = systemOf(system, server);
  }
  return systems;
}
