/** A database that is away: at the start, while nodes run, and when they are told to end. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { runPostgresql } from '../../libs/testing/dist/databases/index.js';
import { Cluster, ServerProcess, call, cleanEnvironment, configOf } from '../harness/cluster.mjs';
import { coffer, eventually, freePort, serverCommand } from '../harness/program.mjs';
import { openWay } from './way.mjs';

const url = (port) => `postgres://coffer@127.0.0.1:${port}/postgres`;

const nodeIn = (folder, apiPort, clusterPort) => ({
  folder: join(folder, 'node'),
  apiPort,
  clusterPort,
  advertisedPort: clusterPort,
  url: `http://127.0.0.1:${apiPort}`,
});

describe('a server whose database is away at the start', () => {
  let folder;
  before(() => (folder = mkdtempSync(join(tmpdir(), 'coffer-away-'))));
  after(() => rmSync(folder, { recursive: true, force: true }));

  const stanza = (kind, port, retries) =>
    `${kind} "postgresql" {\n  connection_url = "${url(port)}"\n  max_connect_retries = ${retries}\n}\n`;

  it('says so, and ends when it has tried as often as it was told to', async () => {
    const [apiPort, clusterPort, port] = [await freePort(), await freePort(), await freePort()];
    const node = nodeIn(folder, apiPort, clusterPort);
    writeFileSync(join(folder, 'c.hcl'), configOf(node, stanza('storage', port, 1)));
    const server = new ServerProcess([...serverCommand(), `-config=${join(folder, 'c.hcl')}`], join(folder, 'c.log'));
    await eventually('it ends', async () => !server.alive);
    assert.equal(await server.end(), 1);
    assert.match(server.log, /the database cannot be reached yet/);
    assert.match(server.log, /Error opening the storage: the database cannot be reached: .*ECONNREFUSED/);
    assert.doesNotMatch(server.log, /top-level await/);
  });

  it('starts when the database comes while it waits', async () => {
    const database = await runPostgresql();
    try {
      await database.program.end('SIGINT');
      const [apiPort, clusterPort] = [await freePort(), await freePort()];
      const node = nodeIn(folder, apiPort, clusterPort);
      writeFileSync(join(folder, 'd.hcl'), configOf(node, stanza('storage', database.port, 60)));
      const server = new ServerProcess([...serverCommand(), `-config=${join(folder, 'd.hcl')}`], join(folder, 'd.log'));
      await eventually('it waits', async () => server.log.includes('cannot be reached yet'));
      await database.program.start();
      await eventually('it answers', async () => (await call(node.url, 'GET', 'sys/seal-status')).status === 200);
      assert.equal(server.log.match(/cannot be reached yet/g).length, 1);
      assert.equal(await server.end(), 0);
    } finally {
      await database.program.remove();
    }
  });

  it('is the same for a migration', async () => {
    const port = await freePort();
    const file = join(folder, 'm.hcl');
    writeFileSync(file, stanza('storage_source', port, 1) + stanza('storage_destination', port + 1, 1));
    const child = spawn(coffer, ['operator', 'migrate', `-config=${file}`], { env: cleanEnvironment() });
    let said = '';
    child.stderr.on('data', (data) => (said += data));
    const code = await new Promise((resolve) => child.once('close', resolve));
    assert.equal(code, 1);
    assert.match(said, /Error migrating: the database cannot be reached/);
  });
});

describe('nodes whose database goes away', () => {
  let database;
  let way;
  let cluster;
  before(async () => {
    database = await runPostgresql();
    way = await openWay(database.port);
    const storage = () => `storage "postgresql" {\n  connection_url = "${url(way.port)}"\n  ha_enabled = true\n}\n`;
    cluster = await Cluster.start({ nodes: 2, storage });
    await cluster.mountKv();
  });
  after(async () => {
    await cluster?.stop();
    way?.close();
    await database?.program.remove();
  });

  it('say so in their health without waiting for it, and come back', async () => {
    await database.program.end('SIGQUIT');
    for (const node of cluster.nodes) {
      await eventually('its health is 474', async () => {
        const { status, body } = await call(node.url, 'GET', 'sys/health', { timeoutMs: 5_000 });
        return status === 474 && body.storage_status === 'failed';
      });
      assert.equal((await fetch(`${node.url}/health/ready`)).status, 503);
      const live = await fetch(`${node.url}/health/live`);
      assert.equal(live.status, 200);
      assert.match((await live.json()).details.storage.trouble, /the database is timing out/);
    }
    await database.program.start();
    await cluster.ready();
  });

  it('end when they are told to, also while the database hangs', async () => {
    way.hang();
    const write = cluster.request(cluster.nodes[0], 'PUT', 'kv/a', { body: { b: 'c' } }).catch(() => undefined);
    const exits = await Promise.all(cluster.nodes.map(({ process }) => process.end()));
    assert.deepEqual(exits, [0, 0]);
    await write;
  });
});
