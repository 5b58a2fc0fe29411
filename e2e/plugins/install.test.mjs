/** Checks and installs plugins in a cluster whose nodes have plugin directories of their own. */
import assert from 'node:assert/strict';
import { copyFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { buildPlugins, built, pluginDirectory, processesOf, sha256Of, skipWithoutGo } from './programs.mjs';

buildPlugins();

describe('checking and installing a plugin', { skip: skipWithoutGo }, () => {
  const directories = {};
  let cluster;
  before(async () => {
    cluster = await Cluster.start({
      env: { AZURE_CLIENT_SECRET: 'not-for-responses', NO_PROXY: '127.0.0.1' },
      settings: ({ id }) => `plugin_directory = "${(directories[id] = pluginDirectory('secrets'))}"\n`,
    });
  });
  after(async () => {
    await cluster?.stop();
    for (const directory of Object.values(directories)) rmSync(directory, { recursive: true });
  });

  const copy = (program, name, ids = Object.keys(directories)) => {
    for (const id of ids) copyFileSync(join(built, program), join(directories[id], name));
    return join(directories[ids[0]], name);
  };
  const proposal = (more) => ({ command: 'secrets', sha256: sha256Of(built, 'secrets'), ...more });
  const byNode = ({ nodes }, field) => Object.fromEntries(nodes.map((node) => [node.node_id, node[field]]));

  it('starts a registered plugin on every node during a hold, and names missing variables', async () => {
    await cluster.must('POST', 'sys/plugins/catalog/secret/held', proposal({ env: ['no_proxy=*'] }));
    await cluster.must('POST', 'sys/mounts/held', { type: 'held', import_hold: 'source' });
    const { body } = await cluster.request((await cluster.standbys())[0], 'GET', 'sys/plugins/check/secret/held');
    assert.deepEqual(byNode(body.data, 'status'), { 'node-1': 'ok', 'node-2': 'ok', 'node-3': 'ok' });
    for (const { missing_env: names } of body.data.nodes)
      assert.deepEqual([names.includes('AZURE_CLIENT_SECRET'), names.includes('NO_PROXY')], [true, false]);
    assert.doesNotMatch(JSON.stringify(body), /not-for-responses/);
    assert.deepEqual(Object.values(directories).flatMap(processesOf), []);
  });

  it('reports a wrong checksum and a wrong type', async () => {
    await cluster.must('POST', 'sys/plugins/catalog/secret/wrong', proposal({ sha256: 'ab'.repeat(32) }));
    const { data } = await cluster.must('GET', 'sys/plugins/check/secret/wrong');
    assert.equal(data.status, 'failed');
    assert.match(byNode(data, 'error')['node-3'], /checksums did not match/);
    assert.equal(byNode(data, 'problem')['node-3'], 'file');
    const other = await cluster.must('POST', 'sys/plugins/check/auth/wrong', proposal());
    assert.equal(other.data.nodes[0].error, 'its type is secret, not auth');
  });

  it('runs nothing that the caller could not register', async () => {
    const statusWith = async (rule) => {
      const policy = `path "sys/plugins/*" { capabilities = ["update", "sudo"] }\npath "sys/plugins/catalog/*" {\n${rule}\n}`;
      await cluster.must('POST', 'sys/policies/acl/narrow', { policy });
      const { auth } = await cluster.must('POST', 'auth/token/create', { policies: ['narrow'] });
      const options = { token: auth.client_token, body: proposal({ env: ['COLOR=red'] }) };
      return (await cluster.request(cluster.nodes[0], 'POST', 'sys/plugins/check/secret/a', options)).status;
    };
    assert.equal(await statusWith('capabilities = ["deny"]'), 403);
    assert.equal(await statusWith('capabilities = ["update"]'), 403);
    assert.equal(await statusWith('capabilities = ["update", "sudo"]\ndenied_parameters = { env = [] }'), 403);
    assert.equal(await statusWith('capabilities = ["update", "sudo"]'), 200);
  });

  const install = (...args) => cluster.cli(cluster.nodes[1], ['plugin', 'install', ...args]);
  const catalog = async () => (await cluster.must('GET', 'sys/plugins/catalog')).data.detailed;

  it('says what to do on which node, and leaves the catalog as it was', async () => {
    const before = await catalog();
    const file = copy('auth', 'people', ['node-1']);
    copy('secrets', 'people', ['node-2']);
    const { code, stderr } = await install(file);
    assert.equal(code, 2);
    assert.match(stderr, /node-2: checksums did not match.*Copy the file/);
    assert.match(stderr, /node-3: .*does not exist. Copy the file/);
    assert.doesNotMatch(stderr, /node-1/);
    assert.match((await install('-sha256=', copy('auth', 'people'))).stderr, /does not match -sha256/);
    assert.deepEqual(await catalog(), before);
  });

  it('finds type, name and version', async () => {
    for (const [args, expected] of [
      [[copy('auth', 'people')], 'auth plugin people'],
      [[copy('kv', 'store')], 'secret plugin store'],
      [[copy('database', 'vault-plugin-database-file_1.2.0')], 'database plugin file-database-plugin v1.2.0'],
      [['-args=-version=v2.0.0', copy('secrets', 'vault-plugin-secrets-app')], 'secret plugin app v2.0.0'],
    ]) {
      const { stdout, stderr } = await install(...args);
      assert.equal(stdout, `Success! Installed the ${expected}.\n`, stderr);
      assert.match(stderr, /does not inherit .*AZURE_CLIENT_SECRET/);
    }
  });

  it('changes nothing when run again, and replaces a registration only by force', async () => {
    const file = copy('secrets', 'colored');
    assert.equal((await install('-env=COLOR=red', file)).code, 0);
    assert.match((await install('-env=COLOR=red', file)).stdout, /already installed/);
    assert.match((await install(file)).stderr, /differs in: env. Use -force/);
    await cluster.must('POST', 'sys/mounts/colored', { type: 'colored' });
    assert.equal((await cluster.must('GET', 'colored/about')).data.color, 'red');
    assert.equal(JSON.parse((await install('-force', '-format=json', file)).stdout).changed, true);
  });

  it('reports a node that is down as unknown', async () => {
    const [down] = await cluster.standbys();
    await cluster.kill(down);
    const { data } = await cluster.must('POST', 'sys/plugins/check/unknown/late', proposal());
    assert.deepEqual([data.status, data.type, byNode(data, 'status')[down.id]], ['unknown', 'secret', 'unknown']);
    const { stderr } = await cluster.cli(await cluster.active(), ['plugin', 'install', join(built, 'secrets')]);
    assert.match(stderr, /catalog is unchanged.*Start or unseal/s);
  });
});
