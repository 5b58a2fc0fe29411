/** DR sites before and after a promotion. */
import assert from 'node:assert/strict';
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DR, Site, caughtUp, link } from '../harness/sites.mjs';
import { conditionTest, runCommand } from './condition-test.mjs';

/** A primary and its secondaries. @param {number[]} sizes */
async function linkedSites(t, ...sizes) {
  const sites = await Promise.all(sizes.map((nodes) => Site.start({ nodes, balanced: true })));
  t.after(() => Promise.all(sites.map((site) => site.stop())));
  for (const [at, site] of sites.slice(1).entries()) await link(sites[0], site, `dr-${at}`);
  for (const site of sites.slice(1)) await caughtUp(sites[0], site);
  return sites;
}

async function whilePartitioned(sites, work) {
  for (const site of sites) site.balancer.cut();
  await work();
  for (const site of sites) site.balancer.heal();
}

const promote = (site) => site.must('POST', `${DR}/secondary/promote`, { force: true });
const run = ({ cluster }, command) => runCommand(command, { cluster, node: cluster.nodes[0] });

conditionTest('secondary-not-ready', "the directory of the primary's audit file is missing", async (t) => {
  const [a, b] = await linkedSites(t, 1, 2);
  const directory = join(a.cluster.folder, 'audit');
  mkdirSync(directory);
  a.balancer.cut();
  await a.must('PUT', 'sys/audit/file', { type: 'file', options: { file_path: join(directory, 'audit.log') } });
  // Both sites share this disk, but the primary has the file open.
  renameSync(directory, `${directory}.away`);
  writeFileSync(directory, '');
  a.balancer.heal();
  const repair = async ({ message }) => {
    assert.match(message, /audit devices/);
    rmSync(directory);
    mkdirSync(directory);
  };
  return { cluster: b.cluster, repair, verify: async () => assert.ok((await b.status()).ready_to_promote) };
});

conditionTest('replication-diverged', 'the secondary was promoted', async (t) => {
  const [a, b] = await linkedSites(t, 2, 1);
  await whilePartitioned([a, b], () => promote(b));
  return { cluster: a.cluster, verify: () => caughtUp(b, a) };
});

conditionTest('replication-diverged', 'the primary was restored', async (t) => {
  const [a, b] = await linkedSites(t, 1, 2);
  for (const step of ['save', 'restore']) await run(a, `coffer operator raft snapshot ${step} ~/a.snap`);
  return { cluster: b.cluster, verify: () => caughtUp(a, b) };
});

conditionTest('lost-writes', 'a revocation did not reach the new primary', async (t) => {
  const [a, b] = await linkedSites(t, 2, 1);
  const token = (await a.must('POST', 'auth/token/create', { policies: ['default'] })).auth.client_token;
  await caughtUp(a, b);
  await whilePartitioned([a, b], () => Promise.all([a.must('POST', 'auth/token/revoke', { token }), promote(b)]));
  await a.until('it is fenced', ({ fenced }) => fenced);
  await a.must('POST', `${DR}/secondary/update-primary`);
  await caughtUp(b, a);
  return {
    cluster: a.cluster,
    repair: () => run(a, `coffer operator replication repeat-revocations -yes ${b.nodes[0].url}`),
    verify: () => b.refuses('GET', 'auth/token/lookup-self', undefined, 403, /denied/, { token }),
  };
});

conditionTest('replication-conflict', 'two secondaries were promoted', async (t) => {
  const [a, b, c] = await linkedSites(t, 1, 1, 2);
  await a.kill();
  await whilePartitioned([b, c], () => Promise.all([b, c].map(promote)));
  const repair = async () => {
    if ((await c.status()).mode === 'primary') await c.must('POST', `${DR}/primary/demote`, { timeout: 0 });
    await c.must('POST', `${DR}/secondary/update-primary`);
  };
  return { cluster: c.cluster, repair, verify: () => caughtUp(b, c) };
});
