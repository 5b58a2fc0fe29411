/** Nodes that restart without the file of a plugin, or without their HSM. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SoftHsm } from '../../libs/testing/dist/clouds/index.js';
import { Cluster } from '../harness/cluster.mjs';
import { root } from '../harness/program.mjs';
import { pluginDirectory, removeDirectory, sha256Of } from '../plugins/programs.mjs';
import { conditionTest, restartAll } from './condition-test.mjs';

conditionTest('mount-unavailable', 'the file of a plugin is missing', async (t) => {
  const directory = pluginDirectory();
  const file = join(directory, 'sample');
  execFileSync(process.execPath, ['bundle.mjs', 'src/sample-main.fixture.ts', file, `--node=${process.execPath}`], {
    cwd: join(root, 'libs/plugins/shared/plugin'),
  });
  const cluster = await Cluster.start({ nodes: 2, settings: `plugin_directory = "${directory}"\n` });
  t.after(() => cluster.stop().then(() => removeDirectory(directory)));
  await cluster.must('POST', 'sys/plugins/catalog/secret/sample', {
    command: 'sample',
    sha256: sha256Of(directory, 'sample'),
  });
  await cluster.must('POST', 'sys/mounts/sample', { type: 'sample' });
  renameSync(file, `${file}.away`);
  await restartAll(cluster);
  const help = async () => cluster.request(await cluster.active(), 'GET', 'sample/?help=1');
  const repair = async () => {
    assert.match((await help()).body.errors[0], /\(condition: mount-unavailable\)/);
    renameSync(`${file}.away`, file);
  };
  return { cluster, repair, verify: async () => assert.equal((await help()).status, 200) };
});

for (const nodes of [1, 2])
  conditionTest('managed-key-failing', `the HSM has no token, in a cluster of ${nodes}`, async (t) => {
    const hsm = new SoftHsm();
    const cluster = await Cluster.start({ nodes, settings: hsm.kmsLibrary, env: { SOFTHSM2_CONF: hsm.settings } });
    t.after(() => cluster.stop().then(() => hsm.remove()));
    await cluster.must('POST', 'sys/managed-keys/pkcs11/ca', { ...hsm.managedKey('ca', 'ec'), any_mount: true });
    await cluster.must('POST', 'sys/mounts/transit', { type: 'transit' });
    await cluster.must('POST', 'transit/keys/ca', { type: 'managed_key', managed_key_name: 'ca' });
    const settings = readFileSync(hsm.settings);
    mkdirSync(join(hsm.folder, 'empty'));
    writeFileSync(hsm.settings, `directories.tokendir = ${join(hsm.folder, 'empty')}\n`);
    await restartAll(cluster);
    const verify = () => cluster.must('POST', 'transit/sign/ca', { input: btoa('message') });
    return { cluster, through: cluster.nodes, repair: async () => writeFileSync(hsm.settings, settings), verify };
  });
