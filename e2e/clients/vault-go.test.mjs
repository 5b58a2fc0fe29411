/** Vault's own client for Go, through each node of a cluster. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { Cluster, cleanEnvironment } from '../harness/cluster.mjs';
import { Site, link } from '../harness/sites.mjs';
import { isLong } from '../harness/long.mjs';

const here = join(dirname(fileURLToPath(import.meta.url)), 'go');
const hasGo = spawnSync('go', ['version']).status === 0;

function goTest(folder, environment) {
  return new Promise((resolve, reject) => {
    const child = spawn('go', ['test', '-count=1', '-v', folder], {
      cwd: here,
      env: { ...cleanEnvironment(), GOFLAGS: '-mod=readonly', ...environment },
    });
    let output = '';
    child.stdout.on('data', (data) => (output += data));
    child.stderr.on('data', (data) => (output += data));
    child.once('error', reject);
    child.once('close', (code) => resolve({ code, output }));
  });
}

if (!hasGo) {
  // the one client that needs a whole compiler: not worth installing it where nobody else needs it
  console.log('skipped the tests with the Go client: "go" is not installed');
} else {
  describe('github.com/hashicorp/vault/api', () => {
    let cluster;
    before(async () => {
      cluster = await Cluster.start({ nodes: 3 });
    });
    after(() => cluster?.stop());

    for (const number of isLong ? [1, 2, 3] : [2]) {
      it(`works through node ${number}`, async () => {
        const { code, output } = await goTest('.', {
          VAULT_ADDR: cluster.nodes[number - 1].url,
          VAULT_TOKEN: cluster.token,
        });
        assert.equal(code, 0, output);
        assert.doesNotMatch(output, /--- SKIP/);
      });
    }

    it('decodes the status of DR replication, and reads its own writes after a switchover', async (t) => {
      const [a, b] = await Promise.all([Site.start(), Site.start()]);
      t.after(() => Promise.all([a.stop(), b.stop()]));
      await a.cluster.mountKv();
      await link(a, b, 'b');
      const { code, output } = await goTest('./replication', {
        VAULT_ADDR: a.nodes[0].url,
        SECONDARY_ADDR: b.nodes[0].url,
        VAULT_TOKEN: a.cluster.token,
      });
      assert.equal(code, 0, output);
    });
  });
}
