/** The conditions of database storage. */
import assert from 'node:assert/strict';
import { after, before } from 'node:test';
import { runPostgresql } from '../../libs/testing/dist/databases/index.js';
import { Cluster } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { openWay } from '../storage/way.mjs';
import { conditionTest, restartAll } from './condition-test.mjs';

let database;
let way;
let cluster;
before(async () => {
  database = await runPostgresql();
  way = await openWay(database.port);
  const url = `postgres://coffer@127.0.0.1:${way.port}/postgres`;
  const storage = () => `storage "postgresql" {\n  connection_url = "${url}"\n  ha_enabled = true\n}\n`;
  cluster = await Cluster.start({ nodes: 2, storage });
  await cluster.mountKv();
});
after(async () => {
  await cluster?.stop();
  way?.close();
  await database?.program.remove();
});

const write = () => cluster.must('PUT', 'kv/a', { b: 'c' });
const restartStandby = async () => cluster.upgrade((await cluster.standbys())[0]);

conditionTest('storage-failing', 'the database rejects writes', async () => {
  database.run(`CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS
    $$ BEGIN RAISE EXCEPTION 'could not extend file' USING ERRCODE = '53100'; END $$`);
  database.run('CREATE TRIGGER refuse BEFORE INSERT OR UPDATE ON coffer_kv_store EXECUTE FUNCTION refuse()');
  await assert.rejects(write(), /503/);
  const repair = async ({ message }) => {
    assert.match(message, /"read-only"/);
    await assert.rejects(write(), /\(condition: storage-failing\)/);
    database.run('DROP TRIGGER refuse ON coffer_kv_store');
  };
  return { cluster, restart: restartStandby, repair, verify: write };
});

conditionTest('storage-failing', 'the database is too slow', async () => {
  way.delayMs = 1200;
  // The remedy forbids a restart.
  return { cluster, restart: () => undefined, repair: () => (way.delayMs = 0), verify: write };
});

conditionTest('storage-rolled-back', 'the database was restored', async () => {
  const forEachTable = (statement) =>
    database.run(`DO $$ DECLARE name text; BEGIN
      FOR name IN SELECT tablename FROM pg_tables WHERE tablename LIKE 'coffer%' AND tablename NOT LIKE '%lock%' LOOP
        EXECUTE replace('${statement}', '@', name);
      END LOOP; END $$`);
  forEachTable('CREATE TABLE saved_@ AS TABLE @');
  for (let count = 0; count < 5; count++) await write();
  await cluster.ready();
  forEachTable('DELETE FROM @; INSERT INTO @ TABLE saved_@');
  return { cluster, restart: restartStandby, repair: () => restartAll(cluster), verify: write };
});

conditionTest('node-unhealthy', 'a standby is lost', async () => {
  const active = await cluster.active();
  const [lost] = await cluster.standbys();
  await eventually('the standby is known', async () => (await cluster.must('GET', 'sys/ha-status')).nodes.length > 1);
  await cluster.kill(lost);
  // Only the running leader knows that the node existed, so it is the lost one that restarts, sealed.
  return { cluster, through: [active], restart: () => cluster.launch(lost), repair: () => cluster.unseal(lost) };
});
