/** Imported static roles that share an account. */
import assert from 'node:assert/strict';
import pg from 'pg';
import { runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';
import { Cluster } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { conditionTest } from './condition-test.mjs';

conditionTest('shared-account', 'two mounts have a static role for one user', async (t) => {
  const database = await runPostgresqlWithPasswords();
  t.after(() => database.program.remove());
  database.run("CREATE ROLE keeper SUPERUSER LOGIN PASSWORD 'pw'; CREATE ROLE app LOGIN PASSWORD 'pw'");
  const cluster = await Cluster.start({ nodes: 2 });
  t.after(() => cluster.stop());
  await cluster.must('POST', 'sys/namespaces/team');
  const mounts = ['one', 'other'];
  for (const mount of mounts) {
    await cluster.must('POST', `team/sys/mounts/${mount}`, { type: 'database' });
    await cluster.must('POST', `team/${mount}/config/shop`, {
      plugin_name: 'postgresql-database-plugin',
      connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${database.port}/postgres?sslmode=disable`,
      username: 'keeper',
      password: 'pw',
      allowed_roles: '*',
    });
  }
  const role = { db_name: 'shop', username: 'app', password: 'pw' };
  await cluster.must('POST', 'team/one/import/static-roles/app', { ...role, rotation_period: '24h' });
  // Its rotation is due while the condition is observed.
  await cluster.must('POST', 'team/other/import/static-roles/app', { ...role, rotation_period: '5s' });

  const logIn = async () => {
    const { password } = (await cluster.must('GET', 'team/one/static-creds/app')).data;
    const client = new pg.Client({
      host: '127.0.0.1',
      port: database.port,
      user: 'app',
      password,
      database: 'postgres',
    });
    await client.connect();
    await client.end();
    return password;
  };
  const repair = async ({ message }) => {
    assert.match(
      message,
      /static-roles\/app is not rotated, because its account is also used by \w+\/static-roles\/app/,
    );
    await eventually('the scheduled rotation is rejected', () =>
      /which a rotation would lock out/.test(cluster.logs(100_000)),
    );
    assert.equal(await logIn(), 'pw');
    await cluster.must('DELETE', 'team/other/static-roles/app');
    await cluster.must('POST', 'team/one/rotate-role/app');
  };
  return { cluster, repair, verify: async () => assert.notEqual(await logIn(), 'pw') };
});
