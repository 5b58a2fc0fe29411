/**
 * `write.mjs COMMIT [PROGRAM]` has a release of releases.json store objects of every type that it has, and freezes its
 * data directory, its snapshot and its responses for releases.test.mjs. By default, the program is built from history.
 *
 * With `--upgrade-to=COMMIT`, that later release then serves the data, with `--compatibility=VALUE` if given, and
 * finalizes the upgrade. Data of a recent format can hold such old records.
 */
import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { Cluster } from '../../harness/cluster.mjs';
import { eventually } from '../../harness/program.mjs';
import { save } from '../../harness/snapshots.mjs';
import { releaseOf, serverCommandOf } from '../../releases/releases.mjs';
import { freeze } from './frozen-data.mjs';
import { CENTURY } from './kinds.mjs';
import { storeObjects } from './objects.mjs';
import { recordsOf } from './records.mjs';

/** @typedef {import('./kinds.mjs').Cluster} Cluster */

/** Its release stays at format 3 until it enables replication. */
const REPLICATION_FORMAT = 4;

/** @param {Cluster} cluster @param {{format: number}} release */
async function fill(cluster, release) {
  if (release.format === REPLICATION_FORMAT)
    for (const action of ['enable', 'disable'])
      await eventually(action, () => cluster.must('POST', `sys/replication/dr/primary/${action}`).then(() => true));
  const paths = await storeObjects(cluster);
  const records = {};
  for (const [name, { store }] of Object.entries(recordsOf(release))) records[name] = await store(cluster, release);
  const reads = {};
  for (const path of paths) reads[path] = (await cluster.must('GET', path)).data;
  return { keys: cluster.keys, token: cluster.token, reads, records };
}

/** @param {Cluster} cluster @param {string[]} command @param {string} [compatibility] */
async function upgrade(cluster, command, compatibility) {
  const [node] = cluster.nodes;
  if (compatibility) cluster.settings += `compatibility = "${compatibility}"\n`;
  cluster.configure(node);
  await cluster.upgrade(node, command);
  await cluster.ready();
  await cluster.must('PUT', 'sys/upgrade/finalize');
  return (await cluster.must('GET', 'sys/compatibility')).data;
}

const options = { 'upgrade-to': { type: 'string' }, compatibility: { type: 'string' } };
const { values, positionals } = parseArgs({ allowPositionals: true, options });
const [commit, program] = positionals;
const first = releaseOf(commit);
const last = releaseOf(values['upgrade-to'] ?? commit);

const command = program ? [program, 'server'] : await serverCommandOf(first);
const settings = `max_lease_ttl = "${CENTURY}"\nraw_storage_endpoint = true\n`;
const cluster = await Cluster.start({ nodes: 1, command, settings });
try {
  const [node] = cluster.nodes;
  const description = { format: last.format, ...(await fill(cluster, first)) };
  if (last !== first) {
    const { enabled } = await upgrade(cluster, await serverCommandOf(last), values.compatibility);
    description.hasLegacyPolicies = enabled;
  }
  // Format 1 has no such record.
  if (last.format > 1) {
    const { value } = (await cluster.must('GET', 'sys/raw/core/cluster/data-format')).data;
    assert.equal(JSON.parse(value).format, last.format);
  }
  const snapshot = await save(cluster, node);
  assert.equal(await node.process.end(), 0);
  freeze(last === first ? first.id : `${first.id}-${last.id}`, { directory: node.folder, snapshot, description });
} finally {
  await cluster.stop();
}
