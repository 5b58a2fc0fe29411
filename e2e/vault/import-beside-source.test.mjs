/** An import with default flags, beside a Vault that goes on serving the same databases. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { runMariadb, runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';
import { Cluster, call, must } from '../harness/cluster.mjs';
import { coffer, eventually } from '../harness/program.mjs';
import { VaultNode, run } from './cut-over/vault-node.mjs';
import { skipWithout, vault } from './programs.mjs';

/** Of the leases and rotations in the snapshot. Vault extends both as soon as it is taken. */
const DUE_SECONDS = 8;

const DATABASES = {
  postgresql: {
    start: runPostgresqlWithPasswords,
    setUp: "CREATE ROLE manager SUPERUSER LOGIN PASSWORD 'first'; CREATE ROLE billing LOGIN PASSWORD 'first'",
    url: (port) => `postgres://{{username}}:{{password}}@127.0.0.1:${port}/postgres?sslmode=disable`,
    plugin: 'postgresql-database-plugin',
    creation: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`,
    client: (port, username, password) => [
      'psql',
      [`postgres://${username}:${password}@127.0.0.1:${port}/postgres`, '-c', 'SELECT 1'],
    ],
  },
  mariadb: {
    start: runMariadb,
    setUp: `CREATE USER manager IDENTIFIED BY 'first', billing IDENTIFIED BY 'first';
      GRANT ALL ON *.* TO manager WITH GRANT OPTION`,
    url: (port) => `{{username}}:{{password}}@tcp(127.0.0.1:${port})/`,
    plugin: 'mysql-database-plugin',
    creation: "CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'",
    client: (port, username, password) => [
      'mariadb',
      ['--no-defaults', '-h127.0.0.1', `-P${port}`, `-u${username}`, `-p${password}`, '-e', 'SELECT 1'],
    ],
  },
};
const NAMES = Object.keys(DATABASES);

describe('operator import beside a running Vault', { skip: skipWithout(vault) }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-beside-source-'));
  const auditLog = join(folder, 'audit.log');
  const servers = {};
  const leases = {};
  let source, cluster, target, dueAtMs, initialVersion;

  const logsIn = (name, { data: { username, password } }) =>
    spawnSync(...DATABASES[name].client(servers[name].port, username, password)).status === 0;
  const operatorImport = (...args) => run(coffer, target, ['operator', 'import', ...args]);
  const importSnapshot = (...flags) =>
    operatorImport('-yes', `-keys-file=${source.keysFile}`, ...flags, source.snapshotFile);
  const reportedVersion = async () => (await must(target, 'GET', 'sys/seal-status')).version;
  const isStaged = async () => (await must(target, 'GET', 'sys/import-hold')).data.held;

  async function setDueTime(name, seconds) {
    await must(source, 'PUT', 'sys/leases/renew', { lease_id: leases[name].lease_id, increment: seconds });
    const role = { db_name: name, username: 'billing', rotation_period: seconds };
    await must(source, 'POST', `database/static-roles/${name}-billing`, role);
  }

  async function connect(name) {
    const { start, setUp, url, plugin, creation } = DATABASES[name];
    servers[name] = await start();
    servers[name].run(setUp);
    await must(source, 'POST', `database/config/${name}`, {
      plugin_name: plugin,
      connection_url: url(servers[name].port),
      username: 'manager',
      password: 'first',
      allowed_roles: '*',
    });
    await must(source, 'POST', `database/roles/${name}`, { db_name: name, creation_statements: creation });
    leases[name] = await must(source, 'GET', `database/creds/${name}`);
  }

  before(async () => {
    [source, cluster] = await Promise.all([
      VaultNode.start(join(folder, 'vault')),
      Cluster.start({ nodes: 1, auditFolder: folder }),
    ]);
    target = { url: cluster.nodes[0].url, token: cluster.token };
    initialVersion = await reportedVersion();
    await must(source, 'POST', 'sys/audit/file', { type: 'file', options: { file_path: auditLog } });
    await must(source, 'POST', 'sys/mounts/database', { type: 'database' });
    await must(source, 'POST', 'sys/mounts/kv', { type: 'kv' });
    await must(source, 'POST', 'kv/app', { value: 'copied' });
    await Promise.all(NAMES.map(connect));
    for (const name of NAMES) await setDueTime(name, DUE_SECONDS);
    dueAtMs = performance.now() + DUE_SECONDS * 1000;
    await source.snapshot();
    for (const name of NAMES) await setDueTime(name, 3600);
  });
  after(async () => {
    const databases = Object.values(servers).map(({ program }) => program.remove());
    await Promise.all([source?.stop(), cluster?.stop(), ...databases]);
    rmSync(folder, { recursive: true, force: true });
  });

  it("leaves the source's users and passwords alone after their stored expiry, also when repeated", async () => {
    for (const round of ['first', 'second']) {
      const { status, output } = await importSnapshot();
      assert.equal(status, 0, `${round}: ${output}`);
      assert.doesNotMatch(output, /WARNING/);
    }
    // Nothing marks the absence of a revocation, so this leaves it several times what it takes.
    await sleep(Math.max(0, dueAtMs - performance.now()) + 4000);
    for (const name of NAMES) {
      const staticUser = await must(source, 'GET', `database/static-creds/${name}-billing`);
      assert.deepEqual([logsIn(name, leases[name]), logsIn(name, staticUser)], [true, true], name);
    }
  });

  it('is healthy, and serves the imported tokens and secrets', async () => {
    assert.equal((await call(target.url, 'GET', 'sys/health')).status, 200);
    assert.deepEqual((await must({ ...target, token: source.token }, 'GET', 'kv/app')).data, { value: 'copied' });
  });

  it('reports the edition of the source, also after a restart', async () => {
    assert.match(initialVersion, /\.ent$/);
    assert.equal(await reportedVersion(), initialVersion.replace('.ent', ''));
    const [node] = cluster.nodes;
    await cluster.kill(node);
    await cluster.launch(node);
    await cluster.unseal(node);
    await cluster.active();
    assert.equal(await reportedVersion(), initialVersion.replace('.ent', ''));
  });

  it("rejects the cut-over until Vault's audit device is enabled", async () => {
    await source.stop();
    for (const attempt of [() => operatorImport('cut-over', '-yes'), () => importSnapshot('-cut-over')]) {
      const { status, output } = await attempt();
      assert.deepEqual([status, await isStaged()], [2, true], output);
      assert.match(output, /would stay behind in \S+, in: audit devices\./);
    }
    const [, words] = /Remedy: coffer (audit enable .+)/.exec((await operatorImport('status')).output);
    assert.match((await run(coffer, target, words.split(' '))).output, /^Success!/);
    assert.match((await operatorImport('cut-over', '-yes')).output, /^Success! Cut over/);
    assert.match(readFileSync(auditLog, 'utf8'), /sys\/import-cut-over/);
  });

  it('revokes and rotates what is overdue after the cut-over', async () => {
    for (const name of NAMES) {
      await eventually(`the user in ${name} is dropped`, () => !logsIn(name, leases[name]));
      const read = () => must(target, 'GET', `database/static-creds/${name}-billing`);
      const imported = await read();
      await eventually(`the password in ${name} is rotated`, async () => {
        const current = await read();
        return current.data.password !== imported.data.password && logsIn(name, current);
      });
    }
  });
});
