/** Terraform destroys a database mount that has leases (terraform/destroy), in several orders. */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import pg from 'pg';
import { runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';
import { must, startDevServer } from '../harness/cluster.mjs';
import { providerMirror, skipWithout, terraform } from './programs.mjs';
import { Workspace } from './terraform/workspace.mjs';

const CONNECTION = 'vault_database_secret_backend_connection.shop';
const ROLE = 'vault_database_secret_backend_role.app';

describe('terraform destroy', { skip: skipWithout(terraform, providerMirror) }, () => {
  let directory, server, workspace, admin;
  const databases = [];

  async function startDatabase() {
    const { port, program } = await runPostgresqlWithPasswords();
    const client = new pg.Client({ host: '127.0.0.1', port, user: 'coffer', database: 'postgres' });
    await client.connect();
    databases.push({ address: `127.0.0.1:${port}`, client, program });
  }
  /** The number of leased users on each server. */
  const countUsers = () =>
    Promise.all(
      databases.map(async ({ client }) => (await client.query(`SELECT FROM pg_roles WHERE rolname ~ '^v-'`)).rowCount),
    );
  async function applyAndLease({ address }) {
    workspace.setVariables({ address, ...admin });
    await workspace.apply();
    await must(server, 'GET', 'team/db/creds/app');
  }

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'coffer-terraform-'));
    [server] = await Promise.all([startDevServer(), startDatabase(), startDatabase()]);
    cpSync(join(import.meta.dirname, 'terraform/destroy'), directory, { recursive: true });
    workspace = new Workspace(directory, server);
    await workspace.run('init');
  });
  after(async () => {
    await server?.stop();
    for (const { client, program } of databases) {
      await client.end();
      await program.remove();
    }
    rmSync(directory, { recursive: true });
  });

  /** Creates everything with a new root user, whose password only Coffer knows afterwards. */
  async function create(username) {
    admin = { username, password: 'first-password' };
    for (const { client } of databases)
      await client.query(`CREATE ROLE ${username} SUPERUSER LOGIN PASSWORD '${admin.password}'`);
    await applyAndLease(databases[0]);
    await must(server, 'POST', 'team/db/rotate-root/shop');
    assert.deepEqual(await countUsers(), [1, 0]);
  }

  for (const [name, targets] of Object.entries({
    together: [],
    connection_first: [CONNECTION, ROLE],
    role_first: [ROLE, CONNECTION],
  }))
    it(`leaves no user: ${name}`, async () => {
      await create(name);
      for (const target of targets) await workspace.run('destroy', '-auto-approve', `-target=${target}`);
      await workspace.destroy();
      assert.deepEqual(await countUsers(), [0, 0]);
    });

  it('leaves no user on either server after the connection was replaced', async () => {
    await create('replaced');
    await workspace.run('destroy', '-auto-approve', `-target=${CONNECTION}`);
    await applyAndLease(databases[1]);
    assert.deepEqual(await countUsers(), [1, 1]);
    await workspace.destroy();
    assert.deepEqual(await countUsers(), [0, 0]);
  });
});
