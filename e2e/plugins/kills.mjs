/** A cluster that serves a plugin under load, while plugins and nodes are killed. */
import assert from 'node:assert/strict';
import { readFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '../harness/cluster.mjs';
import { eventually, pause } from '../harness/program.mjs';
import { pluginDirectory, processesOf, register } from './programs.mjs';

/** Three nodes with the test engine at `app/`. */
export async function pluginCluster() {
  const directory = pluginDirectory('secrets');
  const settings = `plugin_directory = "${directory}"\nplugin_tmpdir = "${directory}"\n`;
  const cluster = await Cluster.start({ settings });
  const journal = join(directory, 'journal');
  const stop = async () => {
    await cluster.stop();
    rmSync(directory, { recursive: true });
  };
  try {
    const server = { url: (await cluster.active()).url, token: cluster.token };
    await register(server, directory, 'secret', 'app', 'secrets', { args: [`-journal=${journal}`] });
    await cluster.must('POST', 'sys/mounts/app', { type: 'app' });
  } catch (error) {
    await stop();
    throw error;
  }
  const pid = () => eventually('the plugin serves', async () => (await cluster.must('GET', 'app/process')).data.pid);
  const isGone = (gone) => eventually('the plugin has ended', () => !processesOf(directory).includes(gone));
  return { cluster, directory, journal, pid, isGone, stop };
}

async function killNodes({ cluster, pid, isGone }, nodes) {
  const plugin = await pid();
  await Promise.all(nodes.map((node) => cluster.kill(node)));
  await isGone(plugin);
  await Promise.all(nodes.map((node) => cluster.restart(node)));
  await cluster.ready();
}

const FAULTS = {
  plugin: async ({ pid }) => process.kill(await pid(), 'SIGKILL'),
  leader: async (world) => killNodes(world, [await world.cluster.active()]),
  'step-down': async ({ cluster, pid, isGone }) => {
    const plugin = await pid();
    await cluster.must('POST', 'sys/step-down');
    await isGone(plugin);
    await cluster.ready();
  },
  servers: (world) => killNodes(world, world.cluster.nodes),
};

/** Two clients for each node. They send no request twice. */
function startLoad(cluster) {
  const acknowledged = [];
  let isOver = false;
  let sent = 0;
  const clients = [...cluster.nodes, ...cluster.nodes].map(async (node, index) => {
    while (!isOver) {
      const name = `n${++sent}`;
      // A read may have effects, too.
      const request = index % 2 === 0 ? ['POST', { body: { delay: '20ms' } }] : ['GET', {}];
      const path = `app/effect/${name}${request[0] === 'GET' ? '?delay=20ms' : ''}`;
      const response = await cluster.request(node, request[0], path, request[1]).catch(() => undefined);
      if (response?.status === 200) acknowledged.push(name);
      else await pause(50);
    }
  });
  const end = async () => {
    isOver = true;
    await Promise.all(clients);
  };
  return { acknowledged, end };
}

/**
 * Applies the faults in turn, and checks that no handler ran twice and that no acknowledged write is lost. At the end it
 * kills all nodes, and checks that no process and no socket is left.
 *
 * @returns {Promise<{handled: number, acknowledged: number}>}
 */
export async function killUnderLoad(world, count, report = () => undefined) {
  const { cluster, directory, journal } = world;
  const { acknowledged, end } = startLoad(cluster);
  const progress = () => {
    const before = acknowledged.length;
    return eventually('requests succeed', () => acknowledged.length > before + 20);
  };
  try {
    const faults = Object.entries(FAULTS);
    for (let round = 0; round < count; round++) {
      const [name, apply] = faults[round % faults.length];
      await progress();
      await apply(world);
      report(`${round + 1}: ${name}`);
    }
    await progress();
  } finally {
    await end();
  }
  const handled = readFileSync(journal, 'utf8').trim().split('\n').sort();
  const twice = handled.filter((name, index) => name === handled[index - 1]);
  assert.deepEqual(twice, [], 'handlers that ran twice');
  const stored = new Set((await cluster.must('LIST', 'app/items/effects')).data.keys);
  const lost = acknowledged.filter((name) => !stored.has(name));
  assert.deepEqual(lost, [], 'acknowledged writes that are lost');
  await Promise.all(cluster.nodes.map((node) => cluster.kill(node)));
  await eventually('no process is left', () => processesOf(directory).length === 0);
  assert.deepEqual(readdirSync(directory).sort(), ['journal', 'secrets']);
  return { handled: handled.length, acknowledged: acknowledged.length };
}
