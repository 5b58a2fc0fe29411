/** A database that answers, and yet does not do what the nodes need: it takes no writes, or it is slow. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { runPostgresql } from '../../libs/testing/dist/databases/index.js';
import { Cluster, call } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { openWay } from './way.mjs';

describe('nodes whose database ails', () => {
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
    database.run(`CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS
      $$ BEGIN RAISE EXCEPTION 'could not extend file' USING ERRCODE = '53100'; END $$`);
  });
  after(async () => {
    await cluster?.stop();
    way?.close();
    await database?.program.remove();
  });

  const health = async (node) => (await call(node.url, 'GET', 'sys/health')).body;
  const write = (node) => cluster.request(node, 'PUT', 'kv/a', { body: { b: 'c' } });
  const metric = async (node, name) => {
    const { body } = await cluster.request(node, 'GET', 'sys/metrics?format=prometheus');
    return Number(new RegExp(`^${name} (.*)$`, 'm').exec(body)[1]);
  };

  it('say that it takes no writes, serve reads, and notice by themselves that it takes them again', async () => {
    const active = await cluster.active();
    assert.equal((await write(active)).status, 204);
    database.run('CREATE TRIGGER refuse BEFORE INSERT OR UPDATE ON coffer_kv_store EXECUTE FUNCTION refuse()');
    for (let times = 0; times < 20; times++) assert.equal((await write(active)).status, 503);
    await eventually('its health says so', async () => (await health(active)).storage_status === 'read-only');
    assert.equal(await metric(active, 'vault_storage_writes_refused'), 1);
    assert.equal((await cluster.request(active, 'GET', 'kv/a')).status, 200);
    database.run('DROP TRIGGER refuse ON coffer_kv_store');
    await eventually('its health is well', async () => (await health(active)).storage_status === undefined);
    assert.equal((await write(active)).status, 204);
    assert.equal(active.process.log.match(/the database rejects all writes; retrying/g).length, 1);
    assert.ok(active.process.log.match(/SQLSTATE 53100/g).length < 30);
  });

  it('say that it is too slow for any of them to be active, also the one that was none', async () => {
    way.delayMs = 1200;
    try {
      for (const node of cluster.nodes) {
        await eventually('its health says so', async () => (await health(node)).storage_status === 'slow');
        assert.equal((await call(node.url, 'GET', 'sys/health')).status, 474);
        assert.equal((await fetch(`${node.url}/health/ready`)).status, 503);
      }
    } finally {
      way.delayMs = 0;
    }
    await cluster.ready();
  });

  it('do not blame each other where it refuses their election', async () => {
    database.run('ALTER SYSTEM SET default_transaction_read_only = on');
    database.run('SELECT pg_reload_conf()');
    for (const node of cluster.nodes)
      await eventually('its health says so', async () => {
        const { storage_status, storage_error } = await health(node);
        return storage_status === 'failed' && /rejects operations on the HA lock/.test(storage_error);
      });
    database.run('ALTER SYSTEM RESET default_transaction_read_only');
    database.run('SELECT pg_reload_conf()');
    await cluster.ready();
  });
});
