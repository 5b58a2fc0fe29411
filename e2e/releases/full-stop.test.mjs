/** A shared database, and two sites, of the newest release from which there is no rolling upgrade. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { MIN_FORMAT } from '../../libs/node/dist/version.js';
import { runPostgresql } from '../../libs/testing/dist/databases/index.js';
import { Cluster } from '../harness/cluster.mjs';
import { eventually, serverCommand } from '../harness/program.mjs';
import { DR, Site, assertEqualCopy, caughtUp, link, switchOver } from '../harness/sites.mjs';
import { releases, serverCommandOf } from './releases.mjs';

const release = releases.findLast(({ format }) => format < MIN_FORMAT);
const OLD = await serverCommandOf(release);

/** @param {Cluster} cluster */
async function fill(cluster) {
  await cluster.mountKv();
  await cluster.must('PUT', 'kv/before', { value: 'kept' });
}

/** @param {Cluster} cluster */
async function assertMigrated(cluster) {
  await cluster.ready();
  assert.deepEqual((await cluster.must('GET', 'kv/before')).data, { value: 'kept' });
  assert.ok((await cluster.must('GET', 'sys/upgrade/status')).data.data_format >= MIN_FORMAT);
}

async function twoSites(t) {
  const primary = await Site.start({ command: OLD });
  t.after(() => primary.stop());
  const secondary = await Site.start({ command: OLD });
  t.after(() => secondary.stop());
  await fill(primary.cluster);
  await primary.must('POST', `${DR}/primary/enable`);
  await link(primary, secondary, 'b');
  return { primary, secondary };
}

const upgrade = ({ cluster }) => cluster.upgrade(cluster.nodes[0]);

it(`a database is migrated only once no node of ${release.version} uses it`, async (t) => {
  const database = await runPostgresql();
  const storage = () => `storage "postgresql" {\n  connection_url = "${database.url}"\n  ha_enabled = true\n}\n`;
  const cluster = await Cluster.start({ nodes: 2, command: OLD, storage });
  t.after(() => cluster.stop().finally(() => database.program.remove()));
  await fill(cluster);
  const old = await cluster.active();
  const [upgraded] = await cluster.standbys();
  await cluster.upgrade(upgraded);
  const { status, body } = await cluster.request(upgraded, 'GET', 'kv/before');
  assert.equal(status, 503);
  assert.match(body.errors[0], /stop all nodes/);

  // The upgraded node takes the lock, and gives it back.
  await cluster.request(old, 'PUT', 'sys/step-down');
  await eventually('the upgraded node leads', async () => {
    const leader = await cluster.request(old, 'GET', 'sys/leader');
    return leader.body.leader_address === upgraded.url;
  });
  assert.equal(await cluster.active(), old);
  assert.equal((await cluster.must('GET', 'sys/upgrade/status')).data.data_format, release.format);

  await cluster.stop({ keepData: true });
  for (const node of cluster.nodes) {
    node.command = serverCommand();
    await cluster.restart(node);
  }
  await assertMigrated(cluster);
  await assert.rejects(cluster.upgrade(old, OLD), /cannot downgrade/);
});

it('a secondary goes on copying old data, and gets the migration from its primary', async (t) => {
  const { primary, secondary } = await twoSites(t);
  await upgrade(secondary);
  await primary.must('PUT', 'kv/meanwhile', { value: 'copied' });
  await caughtUp(primary, secondary);
  await upgrade(primary);
  await assertMigrated(primary.cluster);
  await caughtUp(primary, secondary);
  await assertEqualCopy(secondary);
  await switchOver(primary, secondary);
  await assertMigrated(secondary.cluster);
  assert.doesNotMatch(secondary.cluster.nodes[0].process.log, /running a data migration/);
});

it('a secondary migrates old data when it is promoted, and rejects the old site', async (t) => {
  const { primary, secondary } = await twoSites(t);
  await upgrade(secondary);
  await caughtUp(primary, secondary);
  await switchOver(primary, secondary);
  await assertMigrated(secondary.cluster);
  await primary.until('the remedy', (status) =>
    /supports only formats up to.*upgrade all/.test(JSON.stringify(status)),
  );
  await upgrade(primary);
  await caughtUp(secondary, primary);
});
