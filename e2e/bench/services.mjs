/** What logins and credentials of a benchmark need outside of the servers: a PostgreSQL and a directory, which all subjects share. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import pg from 'pg';
import { SLAPD_ADMIN, runPostgresqlWithPasswords, runSlapd } from '../../libs/testing/dist/databases/index.js';
import { root } from '../harness/program.mjs';

/** As tutorials write it. */
export const DATABASE_ROLE = {
  creation_statements: `CREATE ROLE "{{name}}" WITH LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}' IN ROLE readers`,
  default_ttl: '10h',
  max_ttl: '24h',
};

/**
 * @returns {Promise<{database: object, directory: object, usersOf(role: string): Promise<number>, stop(): Promise<void>}>} the
 *   settings of a connection and of an ldap method; `usersOf` counts those that a role made
 */
export async function startServices() {
  const started = [];
  const stop = async () => {
    for (const end of started.reverse()) await end();
  };
  try {
    const postgresql = await runPostgresqlWithPasswords();
    started.push(() => postgresql.program.remove());
    postgresql.run("CREATE ROLE steward SUPERUSER LOGIN PASSWORD 'steward-pw'");
    postgresql.run('CREATE ROLE readers');
    const administrator = new pg.Client(postgresql.url);
    await administrator.connect();
    started.push(() => administrator.end());
    const slapd = await runSlapd({ ldif: readFileSync(join(root, 'e2e/conformance/services/ldap.ldif'), 'utf8') });
    started.push(() => slapd.program.remove());
    return {
      database: {
        plugin_name: 'postgresql-database-plugin',
        connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${postgresql.port}/postgres?sslmode=disable`,
        username: 'steward',
        password: 'steward-pw',
      },
      directory: {
        url: `ldap://127.0.0.1:${slapd.port}`,
        binddn: SLAPD_ADMIN.dn,
        bindpass: SLAPD_ADMIN.password,
        userdn: 'ou=people,dc=example,dc=com',
        userattr: 'uid',
        groupdn: 'ou=groups,dc=example,dc=com',
      },
      usersOf: async (role) => {
        const text = 'SELECT count(*)::int AS count FROM pg_roles WHERE rolname LIKE $1';
        return (await administrator.query(text, [`v-%-${role}-%`])).rows[0].count;
      },
      stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
}
