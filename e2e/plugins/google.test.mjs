/** Vault's Google Cloud secrets engine as a plugin, beside the built-in one. It runs where there is no network. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { rmSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { skipWithout } from '../vault/programs.mjs';
import { pluginDirectory, sha256Of, skipWithoutGo } from './programs.mjs';

describe('mounts of the gcp plugin', { skip: skipWithoutGo || skipWithout() }, () => {
  const CATALOG = 'sys/plugins/catalog/secret/gcp';
  const PIN = 'sys/plugins/pins/secret/gcp';
  const BUILT_IN = 'v1.21.0+builtin';
  const MOUNTS = ['versioned', 'team/gcp', 'plain', 'pinned'];
  let directory, cluster, node, sha256;

  const entryOf = (mount) => mount.replace(/[^/]+$/, 'sys/mounts/$&');
  const register = (version) =>
    cluster.must('POST', CATALOG, { command: 'gcp', sha256, version, allowed_namespaces: 'team' });
  const enable = (mount, more) => cluster.must('POST', entryOf(mount), { type: 'gcp', ...more });
  const runsPlugin = async (mount) => (await cluster.must('GET', entryOf(mount))).data.running_sha256 === sha256;
  const ttlOf = async (mount) => (await cluster.must('GET', `${mount}/config`)).data.ttl;
  const reload = () => cluster.must('POST', 'sys/plugins/reload/secret/gcp', {});
  async function restart() {
    await cluster.upgrade(node);
    await cluster.ready();
  }
  async function assertUnchanged() {
    for (const mount of MOUNTS) assert.deepEqual([await ttlOf(mount), await runsPlugin(mount)], [3600, true], mount);
  }

  before(async () => {
    directory = pluginDirectory('gcp');
    sha256 = sha256Of(directory, 'gcp');
    const settings = `plugin_directory = "${directory}"\n`;
    cluster = await Cluster.start({ nodes: 1, settings });
    [node] = cluster.nodes;
    await cluster.must('POST', 'sys/namespaces/team', {});
    await register('v0.24.0');
    await enable('versioned');
    await enable('team/gcp');
    await register('');
    await enable('plain');
    await cluster.must('POST', PIN, { version: 'v0.24.0' });
    await enable('pinned');
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    const credentials = JSON.stringify({
      type: 'service_account',
      client_email: 'coffer@example.test',
      private_key: privateKey.export({ type: 'pkcs8', format: 'pem' }),
    });
    for (const mount of MOUNTS) await cluster.must('POST', `${mount}/config`, { credentials, ttl: '1h' });
    await restart();
  });
  after(async () => {
    await cluster?.stop();
    rmSync(directory, { recursive: true });
  });

  it('keep running it after a restart', assertUnchanged);

  it('are joined by new ones, however the plugin is registered', async () => {
    await enable('by-pin');
    await cluster.must('DELETE', PIN);
    await enable('by-name');
    await cluster.must('DELETE', CATALOG);
    await enable('by-version');
    await enable('team/by-version');
    for (const mount of ['by-pin', 'by-name', 'by-version', 'team/by-version'])
      assert.ok(await runsPlugin(mount), mount);
  });

  it('are not opened by the built-in engine once the plugin is deregistered', async () => {
    await cluster.must('DELETE', `${CATALOG}?version=v0.24.0&force=true`);
    assert.equal((await cluster.cli(node, ['delete', CATALOG, 'force=true'])).code, 0);
    await assert.rejects(cluster.must('POST', 'sys/mounts/plain/tune', { plugin_version: BUILT_IN }), /data differs/);
    await assert.rejects(reload(), /not found in the catalog/);
    await restart();
    for (const mount of MOUNTS) await assert.rejects(ttlOf(mount), /is not running/);
  });

  it('return with the plugin, which does not take over a built-in mount', async () => {
    await enable('own');
    await cluster.must('POST', 'own/config', { ttl: '2h' });
    await register('');
    await register('v0.24.0');
    await cluster.must('POST', PIN, { version: 'v0.24.0' });
    await assert.rejects(cluster.must('POST', 'sys/mounts/own/tune', { plugin_version: 'v0.24.0' }), /data differs/);
    for (const step of [reload, restart]) {
      await step();
      await assertUnchanged();
      assert.deepEqual([await ttlOf('own'), await runsPlugin('own')], [7200, false]);
    }
  });
});
