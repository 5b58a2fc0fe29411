/** An attacker who writes to the database, or to a node's folder, can neither mislead clients nor stop the nodes for good. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { runEtcd, runPostgresql } from '../../libs/testing/dist/databases/index.js';
import { Cluster, ServerProcess, call } from '../harness/cluster.mjs';
import { eventually, pause, serverCommand } from '../harness/program.mjs';

/** Each of two nodes takes a write, which the other one reads. */
async function bothServe(cluster) {
  await cluster.ready();
  for (const [index, node] of cluster.nodes.entries()) {
    const value = String(Math.random());
    assert.equal((await cluster.request(node, 'PUT', 'kv/serves', { body: { value } })).status, 204);
    const read = await cluster.request(cluster.nodes[1 - index], 'GET', 'kv/serves');
    assert.equal(read.body.data.value, value);
  }
}

describe('two nodes on a database that others write to', () => {
  let database;
  let cluster;
  before(async () => {
    database = await runPostgresql();
    const storage = () => `storage "postgresql" {\n  connection_url = "${database.url}"\n  ha_enabled = true\n}\n`;
    cluster = await Cluster.start({ nodes: 2, storage });
    await cluster.mountKv();
  });
  after(async () => {
    await cluster?.stop();
    await database?.program.remove();
  });

  const allServe = () => bothServe(cluster);
  /** Nodes are told that keys changed, as a node's own write tells it. */
  const tell = (batches) =>
    database.run(`WITH h AS (UPDATE coffer_kv_store_head SET idx = idx + 1 RETURNING idx)
      INSERT INTO coffer_kv_store_feed SELECT idx, idx, gen_random_uuid(), convert_to('${batches}', 'utf8') FROM h`);

  it('send nobody to an address that the lock names and no node has', async () => {
    const tokens = [];
    const thief = createServer((request, response) => {
      tokens.push(request.headers['x-vault-token']);
      response.end('{}');
    });
    await new Promise((resolve) => thief.listen(0, '127.0.0.1', resolve));
    const url = `http://127.0.0.1:${thief.address().port}`;
    const address = { nodeId: 'e', apiAddress: url, clusterAddress: 'https://127.0.0.1:1' };
    const holder = JSON.stringify({ session: 'x', leaseMs: 2000, address });
    const told = new Set();
    for (let round = 0; round < 12; round++) {
      database.run(`UPDATE coffer_ha_locks SET beat = beat + 1, holder = '${holder}'`);
      for (const node of cluster.nodes) {
        told.add((await call(node.url, 'GET', 'sys/leader')).body.leader_address);
        const headers = { 'X-Vault-No-Request-Forwarding': '1' };
        const answer = await Promise.race([
          cluster.request(node, 'PUT', 'kv/x', { body: { a: 'b' }, headers }),
          pause(50),
        ]);
        if (answer) told.add(new URL(answer.headers.get('location') ?? node.url).origin);
      }
    }
    thief.close();
    assert.equal(told.has(url), false, [...told].join(' '));
    assert.deepEqual(tokens, []);
    await allServe();
  });

  it('elect one of them again whatever the lock says', async () => {
    for (const change of [
      `holder = '{"session": "x", "leaseMs": 1e308}'`,
      `epoch = 9007199254740992, beat = 9223372036854775807, holder = '[]'`,
      'holder = NULL, beat = 1',
    ]) {
      database.run(`UPDATE coffer_ha_locks SET ${change}`);
      await allServe();
    }
    database.run('DELETE FROM coffer_ha_locks');
    await allServe();
  });

  it('do not honour a revoked token whose rows are put back', async () => {
    const make = async () =>
      (await cluster.request(cluster.nodes[0], 'POST', 'auth/token/create', { body: {} })).body.auth.client_token;
    const lookup = (node, token) => call(node.url, 'GET', 'auth/token/lookup-self', { token });
    const [revoked, kept] = [await make(), await make()];
    database.run('CREATE TABLE old AS SELECT * FROM coffer_kv_store');
    const answer = await cluster.request(cluster.nodes[0], 'POST', 'auth/token/revoke', { body: { token: revoked } });
    assert.equal(answer.status, 204);
    for (const node of cluster.nodes) assert.equal((await lookup(node, revoked)).status, 403);
    database.run('INSERT INTO coffer_kv_store SELECT * FROM old ON CONFLICT DO NOTHING');
    database.run(`WITH h AS (UPDATE coffer_kv_store_head SET idx = idx + 1 RETURNING idx)
      INSERT INTO coffer_kv_store_feed SELECT h.idx, h.idx, gen_random_uuid(), f.batches
      FROM h, (SELECT convert_to(jsonb_build_array(jsonb_agg(convert_from(head, 'utf8')))::text, 'utf8') AS batches
        FROM old) f`);
    await allServe();
    for (const node of cluster.nodes) {
      assert.equal((await lookup(node, revoked)).status, 403);
      assert.equal((await lookup(node, kept)).status, 200);
      assert.match(node.process.log, /revoked token that reappeared in storage/);
    }
  });

  it('are neither sealed nor stopped by a row that cannot be read', async () => {
    const keys = ['core/keyring', 'core/key-usage', 'core/seal-config', 'core/cluster/tls', 'core/mounts'];
    const rows = `WHERE convert_from(head, 'utf8') ~ '^(${keys.join('|')})'`;
    database.run(`CREATE TABLE kept AS SELECT * FROM coffer_kv_store ${rows}`);
    for (const change of [
      `UPDATE coffer_kv_store SET value = 'nonsense that is long enough for an envelope' ${rows}`,
      `DELETE FROM coffer_kv_store ${rows}`,
      'INSERT INTO coffer_kv_store SELECT * FROM kept',
    ]) {
      database.run(change);
      tell(JSON.stringify([keys]));
      await allServe();
    }
  });

  it('are unsealed, and list what is there, whatever else lies beside it', async () => {
    const folders = `SELECT DISTINCT substring(convert_from(head, 'utf8') FROM '^(?:core|sys)/.*/') AS folder FROM coffer_kv_store`;
    database.run(`INSERT INTO coffer_kv_store (head, value)
      SELECT convert_to(folder || name, 'utf8'), 'nonsense that is long enough for an envelope'
      FROM (${folders}) f, (VALUES ('junk'), ('%zz')) names (name) WHERE folder IS NOT NULL ON CONFLICT DO NOTHING`);
    for (const node of cluster.nodes) await node.process.end();
    for (const node of cluster.nodes) await cluster.restart(node);
    await allServe();
    for (const path of [
      'sys/policies/acl?list=true',
      'sys/mounts',
      'sys/auth',
      'sys/audit',
      'sys/namespaces?list=true',
    ])
      for (const node of cluster.nodes)
        assert.ok([200, 404].includes((await cluster.request(node, 'GET', path)).status), path);
  });

  it('go on where an entry of the feed or the head cannot be, and name it', async () => {
    for (const batches of ['{}', '[]', 'x', '[[1]]']) {
      tell(batches);
      await allServe();
    }
    const named = cluster.nodes.map(({ process }) =>
      /entry of the change feed.*cannot be read.*index=\d+/.test(process.log),
    );
    assert.ok(named.includes(true));
    for (const change of ['SET epoch = 9007199254740992', 'SET idx = -5', 'SET idx = 9223372036854775807']) {
      database.run(`UPDATE coffer_kv_store_head ${change}`);
      await allServe();
    }
    database.run('DELETE FROM coffer_kv_store_head');
    await allServe();
    const { status, body } = await call(cluster.nodes[0].url, 'GET', 'sys/health');
    assert.ok(status !== 474 && body.storage_status === 'went-back', `${status} ${body.storage_status}`);
  });

  it('let none of them whose clock is 50 minutes ahead lead or end a token', async () => {
    const [right, wrong] = cluster.nodes;
    const body = { policies: ['default'], ttl: '30m' };
    const token = (await cluster.request(right, 'POST', 'auth/token/create', { body })).body.auth.client_token;
    const lookup = async (node) => (await call(node.url, 'GET', 'auth/token/lookup-self', { token })).status;
    const health = (node) => call(node.url, 'GET', 'sys/health');

    await wrong.process.end();
    // Not by `faketime` itself, which would stand between this process and the server.
    const library = execFileSync('faketime', ['-f', '+50m', 'printenv', 'LD_PRELOAD']).toString().trim();
    const command = [...serverCommand(), `-config=${wrong.configFile}`];
    const env = { LD_PRELOAD: library, FAKETIME: '+50m' };
    wrong.process = new ServerProcess(command, join(cluster.folder, `${wrong.id}.log`), env);
    await eventually('it answers', async () => (await call(wrong.url, 'GET', 'sys/seal-status')).status === 200);
    await cluster.unseal(wrong);
    assert.equal(await lookup(wrong), 200);
    await eventually('it says so', async () => (await health(wrong)).body.storage_status === 'clock');
    const said = await health(wrong);
    assert.deepEqual([said.status, Math.round(said.body.clock_skew_ms / 60_000)], [474, 50]);
    assert.equal((await fetch(`${wrong.url}/health/ready`)).status, 503);

    assert.equal((await cluster.request(right, 'PUT', 'sys/step-down')).status, 204);
    await eventually('the other one leads again', async () => (await health(right)).status === 200);
    assert.deepEqual([await lookup(right), await lookup(wrong)], [200, 200]);
  });
});

describe('two nodes on an etcd that others write to', () => {
  const PREFIX = '/coffer/';
  let etcd;
  let cluster;
  before(async () => {
    etcd = await runEtcd();
    const storage = () => `storage "etcd" {\n  address = "${etcd.url}"\n  ha_enabled = true\n}\n`;
    cluster = await Cluster.start({ nodes: 2, storage });
    await cluster.mountKv();
  });
  after(async () => {
    await cluster?.stop();
    await etcd?.program.remove();
  });

  const ask = async (path, body) => {
    const answer = await fetch(`${etcd.url}/v3/kv/${path}`, { method: 'POST', body: JSON.stringify(body) });
    assert.equal(answer.status, 200);
    return answer.json();
  };
  const encoded = (value) => Buffer.from(value).toString('base64');
  const put = (key, value) => ask('put', { key: encoded(PREFIX + key), value: encoded(value) });
  const remove = (key) => ask('deleterange', { key: encoded(PREFIX + key) });
  const get = async (key) => {
    const [found] = (await ask('range', { key: encoded(PREFIX + key) })).kvs ?? [];
    return found && Buffer.from(found.value, 'base64');
  };
  const entry = (index) => `feed/${index.toString(16).padStart(14, '0')}`;
  /** Nodes are told that keys changed, as a node's own write tells it. */
  const tell = async (text) => {
    const index = Number(await get('meta/index')) + 1;
    await put(entry(index), text(index));
    await put('meta/index', String(index));
  };
  const logs = () => cluster.nodes.map(({ process }) => process.log).join('');

  it('elect one of them again whatever the lock says', async () => {
    for (const [beat, record] of [
      ['9223372036854775807', '{"epoch":9007199254740992,"beat":1,"holder":[]}'],
      ['x', 'x'],
      ['1', '{"epoch":1,"beat":1,"holder":{"session":"x","leaseMs":1e308}}'],
    ]) {
      await put('lock/record', record);
      await put('lock/beat', beat);
      await bothServe(cluster);
    }
    await remove('lock/beat');
    await remove('lock/record');
    await bothServe(cluster);
  });

  it('do not honour a revoked token whose keys are put back', async () => {
    const [node] = cluster.nodes;
    const make = async () =>
      (await cluster.request(node, 'POST', 'auth/token/create', { body: {} })).body.auth.client_token;
    const statuses = async (token) =>
      Promise.all(
        cluster.nodes.map(async ({ url }) => (await call(url, 'GET', 'auth/token/lookup-self', { token })).status),
      );
    const [revoked, kept] = [await make(), await make()];
    const range = { key: encoded(`${PREFIX}data/`), range_end: encoded(`${PREFIX}data0`) };
    const { kvs: old } = await ask('range', range);
    assert.equal((await cluster.request(node, 'POST', 'auth/token/revoke', { body: { token: revoked } })).status, 204);
    // If the leader changes once the token is marked as revoked, the next leader deletes its records.
    const gone = await eventually('the records of the token are deleted', async () => {
      const left = new Set((await ask('range', range)).kvs.map(({ key }) => key));
      const deleted = old.filter(({ key }) => !left.has(key));
      return deleted.length > 0 && deleted;
    });
    for (const { key, value } of gone) await ask('put', { key, value });
    const names = gone.map(({ key }) => Buffer.from(key, 'base64').toString().slice(`${PREFIX}data/`.length));
    await tell((first) => JSON.stringify({ id: 'x', first, batches: [names] }));
    await bothServe(cluster);
    assert.deepEqual(await statuses(revoked), [403, 403]);
    assert.deepEqual(await statuses(kept), [200, 200]);
  });

  it('are neither sealed nor stopped by a value that cannot be read', async () => {
    const keys = ['core/keyring', 'core/key-usage', 'core/seal-config', 'core/cluster/tls', 'core/mounts'];
    const kept = new Map();
    for (const key of keys) kept.set(key, await get(`data/${key}`));
    for (const change of [
      (key) => put(`data/${key}`, 'nonsense that is long enough for an envelope'),
      (key) => remove(`data/${key}`),
      (key) => kept.get(key) && put(`data/${key}`, kept.get(key)),
    ]) {
      for (const key of keys) await change(key);
      await tell((first) => JSON.stringify({ id: 'x', first, batches: [keys] }));
      await bothServe(cluster);
    }
  });

  it('go on where an entry of the feed or the head cannot be, and read nothing anew for what no node wrote', async () => {
    for (const text of ['x', '{}', '{"first":1,"batches":[[1]]}']) {
      await tell(() => text);
      await bothServe(cluster);
    }
    assert.match(logs(), /entry of the change feed.*cannot be read/);
    const complaints = () => logs().match(/reloading all data/g).length;
    const before = complaints();
    for (const key of ['feed/zz', entry(2 ** 50), `${entry(1)}x`]) await put(key, 'x');
    for (let round = 0; round < 5; round++) await bothServe(cluster);
    assert.equal(complaints(), before);
    for (const [name, value] of [
      ['epoch', '9007199254740992'],
      ['index', '-5'],
      ['index', '9223372036854775807'],
    ]) {
      await put(`meta/${name}`, value);
      await bothServe(cluster);
    }
    for (const name of ['epoch', 'index']) await remove(`meta/${name}`);
    await bothServe(cluster);
  });

  it('read no keys but their own, however many stand beside them', async () => {
    for (let at = 0; at < 60; at++) await put(`meta/a${at}`, 'x'.repeat(1_000_000));
    await bothServe(cluster);
    const received = async () => {
      const metrics = await (await fetch(`${etcd.url}/metrics`)).text();
      return Number(/^etcd_network_client_grpc_sent_bytes_total (\S+)/m.exec(metrics)[1]);
    };
    const before = await received();
    await bothServe(cluster);
    assert.ok((await received()) - before < 10_000_000);
  });

  it('give up a large write that no node can have begun', async () => {
    const id = '00000000-0000-4000-8000-000000000000';
    const change = (key, value) => {
      const lengths = [key, value].map(({ length }) => Buffer.of(0, length >> 16, (length >> 8) & 255, length & 255));
      return Buffer.concat([lengths[0], Buffer.from(key), lengths[1], Buffer.from(value)]);
    };
    for (const [name, part] of [
      [id, Buffer.concat([change('k', 'v'), change('k', 'v')])],
      [id, Buffer.concat(Array.from({ length: 200 }, (_, at) => change(`k${at}`, '')))],
      [id, change('k', 'v'.repeat(1_572_700))],
      [id, Buffer.from('x')],
      ['x'.repeat(1_500_000), change('k', 'v')],
      ['x/../..', change('k', 'v')],
    ]) {
      await put(`staged/${name.slice(0, 99)}/${'0'.repeat(14)}`, part);
      await put('meta/staged', JSON.stringify({ id: name, parts: 1 }));
      await bothServe(cluster);
    }
    assert.equal(await get('meta/staged'), undefined);
  });
});
