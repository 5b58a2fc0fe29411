/** The runbook for corrupt data, under load. */
import assert from 'node:assert/strict';
import { readFileSync, readdirSync, rmSync } from 'node:fs';
import { after, before, it } from 'node:test';
import { Cluster, call } from '../harness/cluster.mjs';
import { filesByKind, flipBit } from '../harness/file-damage.mjs';
import { eventually } from '../harness/program.mjs';
import { mustHold, served, writer } from '../harness/writers.mjs';

let cluster;
before(async () => {
  cluster = await Cluster.start({ nodes: 3 });
  await cluster.mountKv();
});
after(() => cluster?.stop());

const raft = (node, ...args) => cluster.cli(node, ['operator', 'raft', ...args]);
const moreWrites = ({ acknowledged }, from = acknowledged.length) =>
  eventually('more writes', () => acknowledged.length > from + 30);

it('survives a job that deletes *.log on all nodes, and a crash after it', async (t) => {
  await cluster.must('PUT', 'kv/~victim', { value: 'intact' });
  const writing = writer(cluster, cluster.nodes, 'cleanup', { bytes: 10 });
  t.after(writing.stop);
  await moreWrites(writing);
  for (const { folder } of cluster.nodes) for (const file of filesByKind(folder).get('log')) rmSync(file);
  await eventually('all say so', () => cluster.nodes.every((node) => node.process.log.includes('has been rewritten')));
  await moreWrites(writing);
  await Promise.all(cluster.nodes.map((node) => cluster.kill(node)));
  await writing.stop();
  for (const node of cluster.nodes) await cluster.restart(node);
  await cluster.ready();
  await mustHold(cluster, cluster.nodes, writing.acknowledged);
});

it('rewrites the file that keeps older releases out', async () => {
  const file = `${cluster.nodes[0].folder}/version.json`;
  const mark = readFileSync(file, 'utf8');
  rmSync(file);
  await eventually('it is back', async () => readFileSync(file, 'utf8') === mark);
});

it('repairs a damaged leader, loses no write, and ends with three equal digests', async (t) => {
  const node = await cluster.active();
  const [second, third] = await cluster.standbys();
  const config = `-config=${node.configFile}`;
  const writing = writer(cluster, cluster.nodes, 'repair', { bytes: 10 });
  t.after(writing.stop);
  for (const table of filesByKind(node.folder).get('ldb')) {
    const at = readFileSync(table).lastIndexOf('~victim');
    if (at >= 0) flipBit(table, at + 3);
  }
  const failed = await cluster.request(node, 'GET', 'kv/~victim');
  assert.deepEqual(
    [failed.status, failed.body.errors],
    [500, ['stored data is corrupt: see the server log (condition: storage-damaged)']],
  );
  await eventually('it hands over', async () => (await call(node.url, 'GET', 'sys/health')).status === 474);
  assert.equal((await served(cluster, node, 'GET', 'kv/~victim')).body.data.value, 'intact');
  assert.equal((await fetch(`${node.url}/health/live`)).status, 200);
  await moreWrites(writing);
  const found = await raft(second, 'verify');
  assert.equal(found.code, 2);
  assert.match(found.stdout, new RegExp(`${node.id} +false +damaged[^]*It is safe to repair it`));

  assert.match((await raft(second, 'repair', config)).stderr, /in use by another process/);
  await node.process.end();
  const tested = await cluster.cli(second, ['server', '-test', config]);
  assert.equal(tested.code, 1);
  assert.match(tested.stdout, /the database is corrupt/);
  const files = readdirSync(node.folder);
  await third.process.end();
  assert.notEqual((await raft(second, 'repair', config)).code, 0);
  assert.deepEqual(readdirSync(node.folder), files);
  await cluster.restart(third);
  await cluster.ready([second, third]);

  const repaired = await raft(second, 'repair', config);
  assert.equal(repaired.code, 0, repaired.stderr);
  assert.ok(filesByKind(/is in (\S+)\./.exec(repaired.stdout)[1]).has('ldb'));
  await cluster.restart(node);
  await cluster.ready();
  await moreWrites(writing);
  const verified = await raft(node, 'verify', '-format=json');
  assert.equal(verified.code, 0, verified.stdout);
  const digests = JSON.parse(verified.stdout).servers.map(({ digest }) => digest);
  assert.deepEqual(digests, Array(3).fill(digests[0]));
  await writing.stop();
  for (const each of cluster.nodes) await mustHold(cluster, [each], writing.acknowledged);
  t.diagnostic(`${writing.acknowledged.length} acknowledged writes; digests ${digests.join(' ')}`);
});
