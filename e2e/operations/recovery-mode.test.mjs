/** `server -recovery`: a record that keeps every node from serving is deleted, as the runbook has it. */
import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { runPostgresql } from '../../libs/testing/dist/databases/index.js';
import { Cluster, call } from '../harness/cluster.mjs';
import { recover } from '../harness/recover.mjs';

const DAMAGED = 'sys/raw/core/audit-headers';

async function start(test, options) {
  const cluster = await Cluster.start({ nodes: 2, settings: 'raw_storage_endpoint = true\n', ...options });
  test.after(() => cluster.stop());
  await cluster.mountKv();
  await cluster.must('PUT', 'kv/kept', { name: 'kept' });
  return cluster;
}

const assertServes = async (cluster, node) =>
  assert.deepEqual((await cluster.request(node, 'GET', 'kv/kept')).body.data, { name: 'kept' });

describe('recovery mode', () => {
  it('reads the disk of a member, and writes only after raft/peers.json has made it the only one', async (test) => {
    const cluster = await start(test);
    const [first, second] = cluster.nodes;
    await cluster.must('PUT', DAMAGED, { value: 'no JSON' });
    for (const node of [second, first]) await node.process.end();
    await cluster.launch(first);
    assert.equal((await call(first.url, 'PUT', 'sys/unseal', { body: { key: cluster.keys[0] } })).status, 500);
    await first.process.end();

    let ask = await recover(cluster, first);
    for (const path of ['sys/health', 'sys/seal-status', 'kv/kept']) assert.equal((await ask('GET', path)).status, 404);
    assert.equal((await cluster.request(first, 'GET', DAMAGED)).status, 403, 'with a root token');
    const read = await ask('GET', DAMAGED);
    assert.equal(read.body.data.value, 'no JSON');
    assert.match(read.body.warnings[0], /other nodes may have newer values/);
    for (const method of ['GET', 'LIST']) assert.equal((await ask(method, 'sys/raw/nothing')).status, 404, method);
    assert.match(first.process.log, /last Raft log entry on this node.* term=[1-9]\d* index=[1-9]\d* disk=ok/);
    const refused = await ask('DELETE', DAMAGED);
    assert.equal(refused.status, 400);
    assert.match(refused.body.errors[0], /also has node-2: start with a raft\/peers\.json/);
    assert.equal(await first.process.end(), 0);

    mkdirSync(join(first.folder, 'raft'), { recursive: true });
    const alone = [{ id: first.id, address: `127.0.0.1:${first.clusterPort}` }];
    writeFileSync(join(first.folder, 'raft', 'peers.json'), JSON.stringify(alone));
    ask = await recover(cluster, first);
    const large = 'x'.repeat(600_000);
    assert.equal((await ask('PUT', 'sys/raw/spare', { value: large })).status, 204);
    assert.equal((await ask('GET', 'sys/raw/spare')).body.data.value, large);
    assert.equal((await ask('DELETE', DAMAGED)).status, 204);
    await first.process.end();

    await cluster.restart(first);
    rmSync(second.folder, { recursive: true });
    mkdirSync(second.folder);
    await cluster.restart(second);
    await cluster.ready();
    await assertServes(cluster, second);
  });

  it('writes to a database only while no other node is active, and keeps no lock', async (test) => {
    const database = await runPostgresql();
    const storage = () => `storage "postgresql" {\n  connection_url = "${database.url}"\n  ha_enabled = true\n}\n`;
    const cluster = await start(test, { storage }).finally(() => test.after(() => database.program.remove()));
    const [first, second] = cluster.nodes;
    await second.process.end();
    const ask = await recover(cluster, second);
    await cluster.ready([first]);
    const refused = await ask('PUT', 'sys/raw/spare', { value: 'early' });
    assert.equal(refused.status, 503);
    assert.match(refused.body.errors[0], /stop all other nodes/);
    await assertServes(cluster, first);

    await cluster.must('POST', 'sys/rotate');
    await cluster.must('PUT', DAMAGED, { value: 'no JSON' });
    await first.process.end();
    assert.equal((await ask('GET', DAMAGED)).body.data.value, 'no JSON');
    assert.equal((await ask('DELETE', DAMAGED)).status, 204);
    await cluster.restart(first);
    await cluster.ready([first]);
    await assertServes(cluster, first);
  });
});
