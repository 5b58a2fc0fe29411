/** Nodes that run another build than the installed one. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { release } from '../containers/built.mjs';
import { Cluster } from '../harness/cluster.mjs';
import { check, conditionTest, restartAll } from './condition-test.mjs';

conditionTest('restart-required', 'the link to an archive was switched', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-restart-'));
  const shell = (script, ...args) => execFileSync('sh', ['-ec', script, ...args], { cwd: folder });
  shell('mkdir a; tar -xzf "$0"/coffer-*.tar.gz -C a --strip-components=1; ln -s a current', await release());
  const cluster = await Cluster.start({ command: [join(folder, 'current/coffer'), 'server'] });
  t.after(async () => {
    await cluster.stop();
    rmSync(folder, { recursive: true });
  });
  shell('cp -al a b; rm b/apps/cli/dist/build-id; echo 9.0.0-next >b/apps/cli/dist/build-id; ln -sfn b current');

  const repair = async ({ message }) => {
    assert.match(message, /current\/coffer starts 9\.0\.0-next\.$/);
    const { conditions } = await check(cluster, cluster.nodes[0], cluster.token, ['-conditions-only']);
    const listed = conditions.filter(({ code }) => code === 'restart-required').map(({ node }) => node);
    assert.deepEqual(listed.sort(), cluster.nodes.map(({ id }) => id).sort());
    await restartAll(cluster);
  };
  // A restart is the remedy, so this condition cannot outlast one.
  return { cluster, restart: () => cluster.ready(), repair };
});
