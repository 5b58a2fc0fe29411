/** Somebody who may write to the database takes the audit devices out of it: the log goes on, and the server says so. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { runPostgresql } from '../../libs/testing/dist/databases/index.js';
import { Cluster } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';

describe('audit devices in a database that others write to', () => {
  let database;
  let cluster;
  let file;
  const lines = () => (existsSync(file) ? readFileSync(file, 'utf8').split('\n').length - 1 : 0);
  /** Deletes rows, and tells the nodes that these keys have changed. */
  const take = (...keys) => {
    const heads = keys.map((key) => `convert_to('${key}', 'UTF8')`).join();
    database.run(`DELETE FROM coffer_kv_store WHERE head IN (${heads})`);
    database.run(`WITH h AS (UPDATE coffer_kv_store_head SET idx = idx + 1 RETURNING idx) INSERT INTO coffer_kv_store_feed
      SELECT idx, idx, gen_random_uuid(), convert_to('${JSON.stringify([keys])}', 'UTF8') FROM h`);
  };
  /** At least the active node says so: it may write the record anew before the other one looks. */
  const isTold = (text) => eventually(text, () => cluster.nodes.some(({ process }) => process.log.includes(text)));
  /** Whether each node writes down what it is asked. */
  const isRecorded = async () => {
    for (const node of cluster.nodes) {
      const before = lines();
      assert.equal((await cluster.request(node, 'GET', 'sys/audit')).status, 200);
      assert.ok(lines() >= before + 2, node.id);
    }
  };

  before(async () => {
    database = await runPostgresql();
    const storage = () => `storage "postgresql" {\n  connection_url = "${database.url}"\n  ha_enabled = true\n}\n`;
    cluster = await Cluster.start({ nodes: 2, storage });
    file = join(cluster.folder, 'audit.log');
    const body = { type: 'file', options: { file_path: file } };
    assert.equal((await cluster.request(await cluster.active(), 'PUT', 'sys/audit/file', { body })).status, 204);
    await eventually('both nodes write', async () => isRecorded().then(() => true));
  });
  after(async () => {
    await cluster?.stop();
    await database?.program.remove();
  });

  it('go on without their record, also after a restart', async () => {
    take('core/audit/file/');
    await isTold('an audit device record disappeared from storage');
    await isRecorded();
    const [standby] = await cluster.standbys();
    await standby.process.end();
    await cluster.restart(standby);
    await cluster.ready();
    await isRecorded();
  });

  it('go on without their list, while the node runs', async () => {
    take('core/cluster/info');
    await isTold('the audit device list in storage is missing');
    await isRecorded();
  });
});
