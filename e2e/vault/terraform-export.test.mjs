/** `operator export` on three nodes: its files do not depend on the node, and Terraform imports what it exports. */
import assert from 'node:assert/strict';
import { globSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { createObjects } from '../../apps/cli/src/commands/operator/export-objects.fixture.ts';
import { TERRAFORM_ATTRIBUTES } from '../../libs/clients/import/src/export/terraform-attributes.ts';
import { Cluster } from '../harness/cluster.mjs';
import { providerMirror, skipWithout, terraform } from './programs.mjs';
import { Workspace } from './terraform/workspace.mjs';

const NAMES = ['Ann', 'a "b" \\ ${c} $${d} %{e}', 'line\nbreak', '../../up', 'a_override', 'é'.repeat(200)];

/** The attributes on which the export counts, although the provider's schema does not take them. */
async function attributesThatAreNotTaken(workspace) {
  const [provider] = Object.values(JSON.parse(await workspace.run('providers schema', '-json')).provider_schemas);
  return [...TERRAFORM_ATTRIBUTES].flatMap(([key, names]) => {
    const [type, nested] = key.split('.');
    const { block } = provider.resource_schemas[`vault_${type}`];
    const { attributes, block_types: blocks = {} } = nested ? block.block_types[nested].block : block;
    const isTaken = (name) => attributes[name]?.optional || attributes[name]?.required || name in blocks;
    return names.filter((name) => !isTaken(name)).map((name) => `${key}.${name}`);
  });
}

describe('an export of mixed objects', { skip: skipWithout(terraform, providerMirror) }, () => {
  let cluster, first;

  async function exportTo(node, ...flags) {
    const directory = join(cluster.folder, flags.length > 0 ? 'terraform' : 'export');
    const { code, stdout, stderr } = await cluster.cli(node, ['operator', 'export', ...flags, directory]);
    // Terraform does not carry all settings.
    assert.equal(code, flags.length > 0 ? 3 : 0, stderr);
    const names = globSync('**/*.json', { cwd: directory }).sort();
    const files = Object.fromEntries(names.map((name) => [name, readFileSync(join(directory, name), 'utf8')]));
    return { directory, stdout, files };
  }

  before(async () => {
    cluster = await Cluster.start();
    const active = await cluster.active();
    const send = async (method, path, body) => (await cluster.must(method, path, body))?.data ?? {};
    await createObjects(send, new URL(active.url).host);
    for (const name of NAMES) await send('POST', 'identity/entity', { name });
    await send('POST', 'sys/auth/odd', { type: 'userpass', description: NAMES.join() });
    const snapshots = join(cluster.folder, 'snapshots');
    mkdirSync(snapshots);
    const daily = { interval: '24h', storage_type: 'local', path_prefix: snapshots, local_max_space: 1e9 };
    await send('POST', 'sys/storage/raft/snapshot-auto/config/daily', daily);
    first = (await exportTo(active)).files;
  });

  after(() => cluster?.stop());

  it('has the same bytes through a standby, after a failover and after a restart', async () => {
    assert.ok('sys/storage/raft/snapshot-auto/config/daily.json' in first);
    assert.deepEqual((await exportTo((await cluster.standbys())[0])).files, first);
    const former = await cluster.active();
    await cluster.kill(former);
    await cluster.ready(cluster.nodes.filter((node) => node !== former));
    assert.deepEqual((await exportTo(await cluster.active())).files, first);
    await cluster.restart(former);
    await cluster.ready();
    assert.deepEqual((await exportTo(former)).files, first);
  });

  it('has the same bytes after a restore', async () => {
    const active = await cluster.active();
    const snapshot = join(cluster.folder, 'export.snap');
    const raft = (...args) => cluster.cli(active, ['operator', 'raft', 'snapshot', ...args, snapshot]);
    assert.equal((await raft('save')).code, 0);
    await cluster.must('POST', 'auth/approle/role/later', { token_ttl: 60 });
    assert.ok('auth/approle/role/later.json' in (await exportTo(active)).files);
    const restored = await raft('restore');
    assert.equal(restored.code, 0, restored.stderr);
    await cluster.ready();
    assert.deepEqual((await exportTo(await cluster.active())).files, first);
  });

  it('is imported by Terraform, whose next plan is empty', async () => {
    const active = await cluster.active();
    const { directory, stdout } = await exportTo(active, '-format=terraform');
    assert.match(stdout, /\* sys\/events\/webhooks\/chat\n/);
    const workspace = new Workspace(directory, { url: active.url, token: cluster.token });
    await workspace.run('init');
    assert.deepEqual(await attributesThatAreNotTaken(workspace), []);
    await workspace.run('plan', '-generate-config-out=generated.tf');
    const [, imported] = /(\d+) imported, 0 added, \d+ changed, 0 destroyed/.exec(await workspace.apply()) ?? [];
    assert.ok(imported >= 100, `${imported} objects were imported`);
    assert.deepEqual(await workspace.plan(), []);
    assert.equal(workspace.attributes('vault_auth_backend.sys_auth_odd').description, NAMES.join());

    // The provider adds its defaults to a PostgreSQL connection, and changes no other object.
    const ledger = 'database/config/ledger.json';
    const { files } = await exportTo(active);
    assert.partialDeepStrictEqual(JSON.parse(files[ledger]), JSON.parse(first[ledger]));
    assert.deepEqual({ ...files, [ledger]: first[ledger] }, first);
  });
});
