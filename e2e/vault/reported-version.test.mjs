/** What Terraform's provider sends depends on the version that the server reports. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { providerMirror, skipWithout, terraform } from './programs.mjs';
import { Workspace } from './terraform/workspace.mjs';

const CONFIGURATION = `
resource "vault_aws_secret_backend" "aws" {
  access_key      = "AKIAEXAMPLE"
  secret_key      = "unused"
  rotation_period = 86400
}`;

for (const [settings, period] of [
  ['', 86_400],
  ['reported_version = "1.21.0"\n', 0],
])
  it(`stores a rotation period of ${period}`, { skip: skipWithout(terraform, providerMirror) }, async (t) => {
    const cluster = await Cluster.start({ nodes: 1, settings });
    t.after(() => cluster.stop());
    writeFileSync(join(cluster.folder, 'main.tf'), CONFIGURATION);
    const workspace = new Workspace(cluster.folder, { url: cluster.nodes[0].url, token: cluster.token });
    await workspace.run('init');
    await workspace.apply();
    assert.equal((await cluster.must('GET', 'aws/config/root')).data.rotation_period, period);
    for (const path of ['sys/ha-status', 'sys/storage/raft/autopilot/state', 'sys/version-history?list=true'])
      assert.doesNotMatch(JSON.stringify(await cluster.must('GET', path)), /[+.]ent\b/);
  });
