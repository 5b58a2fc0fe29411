/** What a forced restore checks before it replaces the data, and that it lasts. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { eventually } from '../harness/program.mjs';
import { Site, staticSeal } from '../harness/sites.mjs';
import { restore, save } from '../harness/snapshots.mjs';
import { environment, skipWithout, vault } from '../vault/programs.mjs';

const KEY = 'a'.repeat(64);
const RESTORE = ['operator', 'raft', 'snapshot', 'restore', '-force'];
let source, file;

async function saveFile({ cluster, nodes }) {
  const path = join(cluster.folder, 'backup.snap');
  writeFileSync(path, await save(cluster, nodes[0]));
  return path;
}

async function start(t, options) {
  const site = await Site.start(options);
  t.after(() => site.stop());
  return site;
}

const envOf = ({ cluster, nodes }) =>
  environment({ VAULT_ADDR: nodes.at(-1).url, VAULT_TOKEN: cluster.token, HOME: cluster.folder });
const cli = ({ cluster, nodes }, ...args) => cluster.cli(nodes.at(-1), [...RESTORE, ...args]);
const assertUnchanged = (site) => site.must('GET', 'auth/token/lookup-self');

async function assertRestored(site) {
  site.cluster.token = source.cluster.token;
  await eventually("the snapshot's token works", () => site.must('GET', 'auth/token/lookup-self'));
}

async function killAndStartWithSeal({ cluster }) {
  await Promise.all(cluster.nodes.map((node) => cluster.kill(node)));
  cluster.settings = staticSeal(KEY);
  for (const node of cluster.nodes) cluster.configure(node);
  await Promise.all(cluster.nodes.map((node) => cluster.launch(node)));
}

before(async () => {
  source = await Site.start({ sealKey: KEY });
  file = await saveFile(source);
});
after(() => source?.stop());

for (const [name, options] of [
  ['no seal block, through a standby', { nodes: 2 }],
  ['another key', { sealKey: 'b'.repeat(64) }],
])
  it(`changes nothing with ${name}, unless the check is skipped`, { skip: skipWithout(vault) }, async (t) => {
    const site = await start(t, options);
    const { cluster, nodes } = site;
    const { status, text } = await restore(cluster, nodes.at(-1), readFileSync(file), { force: true });
    assert.equal(status, 400);
    assert.match(text, /was not restored.*skip_seal_check=true/);
    const byVault = spawnSync(vault, [...RESTORE, file], { env: envOf(site), encoding: 'utf8' });
    for (const { code, stderr } of [await cli(site, file), { ...byVault, code: byVault.status }]) {
      assert.equal(code, 2);
      assert.match(stderr, /was not restored/);
    }
    await assertUnchanged(site);

    assert.match((await cli(site, '-skip-seal-check', file)).stderr, /cannot\s+unseal.*installed, but is not usable/s);
    for (const node of nodes)
      await eventually('it seals', async () => (await site.must('GET', 'sys/seal-status', undefined, { node })).sealed);
    await killAndStartWithSeal(site);
    await assertRestored(site);
  });

it('survives kill -9 of all nodes right after its response', async (t) => {
  const site = await start(t, { nodes: 3, sealKey: 'b'.repeat(64) });
  const options = { force: true, query: '?skip_seal_check=true' };
  const { status, text } = await restore(site.cluster, await site.leader(), readFileSync(file), options);
  assert.equal(status, 200, text);
  await killAndStartWithSeal(site);
  await assertRestored(site);
  await site.cluster.ready();
});

it("waits for a takeover, for another cluster's snapshot only", async (t) => {
  const site = await start(t, { sealKey: KEY });
  const isPending = async () => (await site.must('GET', 'sys/storage/raft/restore-hold')).data.takeover_pending;
  assert.deepEqual(await cli(site, await saveFile(site)), { code: 0, stdout: '', stderr: '' });
  assert.equal(await isPending(), false);
  // The second time, the cluster has the snapshot's keys.
  for (let round = 0; round < 2; round++) {
    const { code, stderr } = await cli(site, file);
    assert.equal(code, 0, stderr);
    assert.match(stderr.replace(/\s+/g, ' '), /another cluster.*release-hold/);
    await assertRestored(site);
    assert.equal(await isPending(), true);
    await site.must('DELETE', 'sys/storage/raft/restore-hold');
  }
  const both = await cli(site, '-hold', '-take-over', file);
  assert.deepEqual([both.code, await isPending()], [2, false]);
});
