/**
 * Planned moves lose nothing: the active node steps down, and nodes are restarted one by one, while clients on all
 * nodes go on (`../harness/load.mjs`).
 *
 *   COFFER_MOVES_LONG=1   20 step-downs, 5 rolling restarts, and 20 kills of the active node with the gaps in good writes
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster, ServerProcess } from '../harness/cluster.mjs';
import { Load } from '../harness/load.mjs';
import { eventually, pause } from '../harness/program.mjs';

const LONG = Boolean(process.env.COFFER_MOVES_LONG);
const STEP_DOWNS = LONG ? 20 : 3;
const RESTARTS = LONG ? 5 : 1;

describe('planned moves', () => {
  let cluster;
  before(async () => {
    cluster = await Cluster.start({ nodes: 3 });
    const { status } = await cluster.request(cluster.nodes[0], 'POST', 'sys/mounts/kv', { body: { type: 'kv' } });
    assert.equal(status, 204);
  });
  after(() => cluster?.stop());

  it(`fail no request while the active node steps down ${STEP_DOWNS} times`, { timeout: 240_000 }, async () => {
    const load = new Load(cluster);
    try {
      await load.goesOn();
      for (let round = 0; round < STEP_DOWNS; round++) {
        const active = await cluster.active();
        assert.equal((await cluster.request(active, 'PUT', 'sys/step-down')).status, 204);
        await load.goesOn();
      }
    } finally {
      await load.stop();
    }
    load.assertNothingFailed();
  });

  it(`fail no request while all nodes are restarted one by one, ${RESTARTS} times`, { timeout: 280_000 }, async () => {
    const load = new Load(cluster);
    try {
      await load.goesOn();
      for (let round = 0; round < RESTARTS; round++) {
        // the active one last, as in an upgrade
        const active = await cluster.active();
        for (const node of [...cluster.nodes.filter((other) => other !== active), active]) {
          assert.equal(await node.process.end('SIGTERM'), 0, `${node.id} ends by itself`);
          await load.goesOn();
          await cluster.restart(node);
          await cluster.ready();
          await load.goesOn();
        }
      }
    } finally {
      await load.stop();
    }
    load.assertNothingFailed();
  });

  it('let the active node finish what it has begun when it is told to end', async () => {
    const active = await cluster.active();
    const writes = Array.from({ length: 200 }, (_, number) =>
      cluster.request(active, 'PUT', `kv/last-${number}`, { body: { number } }),
    );
    // By then the node has taken the connections, which are all made at once.
    await Promise.race(writes);
    const ended = active.process.end('SIGTERM');
    const answers = await Promise.allSettled(writes);
    assert.equal(await ended, 0);
    assert.ok(answers.some(({ value }) => value));
    // Requests that were begun are answered. On a busy machine some connections are made, but their requests not yet read.
    for (const { value, reason } of answers) {
      if (value) assert.equal(value.status, 204);
      else assert.match(String(reason.cause?.code), /ECONNREFUSED|ECONNRESET/);
    }
    await cluster.restart(active);
    await cluster.ready();
    for (const [number, { value }] of answers.entries()) {
      const { status } = await cluster.request(active, 'GET', `kv/last-${number}`);
      assert.equal(status, value ? 200 : 404, `kv/last-${number}`);
    }
  });

  it('never go back to a program that is too old for the data: it refuses, and changes nothing', async () => {
    const [standby] = await cluster.standbys();
    assert.equal(await standby.process.end('SIGTERM'), 0);
    const record = join(standby.folder, 'version.json');
    const before = readFileSync(record, 'utf8');
    writeFileSync(record, JSON.stringify({ version: '99.0.0', format: 99 }));
    const refused = new ServerProcess([...cluster.command, `-config=${standby.configFile}`], `${record}.log`);
    await eventually('it ends', () => Promise.resolve(!refused.alive));
    assert.match(refused.log, /Coffer 99\.0\.0 \(format 99\).*cannot downgrade/);
    assert.match(readFileSync(record, 'utf8'), /99\.0\.0/);
    writeFileSync(record, before);
    await cluster.restart(standby);
    await cluster.ready();
  });

  // the figures are of an idle machine: only in the long form
  if (LONG) {
    it(
      'are outdone by kills of the active node: good writes go on soon all the same',
      { timeout: 290_000 },
      async () => {
        const gapsMs = [];
        for (let round = 0; round < 20; round++) {
          const active = await cluster.active();
          const others = { nodes: cluster.nodes.filter((node) => node !== active), token: cluster.token };
          const load = new Load(others, { tolerant: true, restMs: 0 });
          await load.goesOn();
          const killedMs = performance.now();
          await cluster.kill(active);
          await eventually('writes go on', () => Promise.resolve(load.writtenAtMs.at(-1) > killedMs + 200));
          await pause(200);
          await load.stop();
          const times = load.writtenAtMs.filter((atMs) => atMs > killedMs - 200).sort((a, b) => a - b);
          gapsMs.push(Math.max(...times.slice(1).map((atMs, index) => atMs - times[index])));
          await cluster.restart(active);
          await cluster.ready();
        }
        gapsMs.sort((a, b) => a - b);
        console.log(`longest gap in good writes of each kill, ms: ${gapsMs.map(Math.round).join(' ')}`);
        assert.ok(gapsMs[10] <= 1500, `median ${gapsMs[10]} ms`);
        assert.ok(gapsMs.at(-1) <= 3000, `longest ${gapsMs.at(-1)} ms`);
      },
    );
  }
});
