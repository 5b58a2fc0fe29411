/**
 * What a start, memory and requests cost in several checkouts of the project, side by side in one run, so that the machine's other work
 * falls on each alike: `node e2e/bench/paired.mjs [--rounds=5] [--seconds=2] [--only=start,requests,memory]
 * [--memory-connections=256] FOLDER…`
 *
 * Each folder is a built checkout; `FOLDER?NAME=VALUE` adds to the environment of its servers.
 */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { Cluster, cleanEnvironment } from '../cluster.mjs';
import { freePort, pause } from '../program.mjs';
import { IDLE_MS } from './figures.mjs';
import { threadsMs } from './threads.mjs';
import { load, needWrk, requestText } from './wrk.mjs';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '2' },
    only: { type: 'string', default: 'start,requests,memory' },
    'memory-connections': { type: 'string', default: '256' },
  },
});
const rounds = Array.from({ length: Number(values.rounds) }, (_, round) => round);
const seconds = Number(values.seconds);
const parts = values.only.split(',');

const subjects = positionals.map((text) => {
  const [folder, settings = ''] = text.split('?');
  const program = join(resolve(folder), 'apps/cli/bin/coffer');
  return { name: text, command: ['env', ...settings.split('&').filter(Boolean), program, 'server'] };
});

/** Of all threads that a process has, in ms, to the nanosecond. */
const processorMs = (pid) => [...threadsMs(pid).values()].reduce((sum, each) => sum + each, 0);

const residentMb = (pid) =>
  (Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]) * 1024) / 1e6;

const figures = new Map();
function note(what, { name }, value) {
  if (!figures.has(what)) figures.set(what, new Map(subjects.map((subject) => [subject.name, []])));
  figures.get(what).get(name).push(value);
  console.error(`${what}: ${name}: ${value.toFixed(0)}`);
}

/** From the call of the program until a development server says that it serves. */
async function start(subject) {
  const flags = ['-dev', '-dev-no-store-token', `-dev-listen-address=127.0.0.1:${await freePort()}`];
  const [command, ...args] = [...subject.command, ...flags];
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'ignore'], env: cleanEnvironment() });
  const ended = new Promise((resolve) => child.once('exit', resolve));
  let said = '';
  for await (const data of child.stdout) {
    said += data;
    if (said.includes('Root Token')) break;
  }
  note('start, ms of processor time', subject, processorMs(child.pid));
  child.kill();
  await ended;
}

const KEYS = 200;
const VALUE = { password: 'x'.repeat(200) };

/** @param restsMs how long a node rests before it is measured and used */
async function eachOnItsNode(run, restsMs = 0) {
  const clusters = [];
  try {
    for (const subject of subjects) {
      const cluster = await Cluster.start({ nodes: 1, command: subject.command, multiplier: 1 });
      clusters.push(cluster);
      const [node] = cluster.nodes;
      if (restsMs > 0) {
        // What starting left behind is collected by then.
        await pause(restsMs);
        note('idle node, MB', subject, residentMb(node.process.pid));
      }
      await cluster.request(node, 'POST', 'sys/mounts/kv2', { body: { type: 'kv', options: { version: '2' } } });
      for (let key = 0; key < KEYS; key++)
        await cluster.request(node, 'POST', `kv2/data/k${key}`, { body: { data: VALUE } });
      const requests = (method, body) =>
        Array.from({ length: KEYS }, (_, key) =>
          requestText(method, `kv2/data/k${key}`, { token: cluster.token, body }),
        );
      Object.assign(subject, {
        pid: node.process.pid,
        port: node.apiPort,
        requests: { write: requests('POST', { data: VALUE }), read: requests('GET') },
      });
    }
    await run();
  } finally {
    for (const cluster of clusters) await cluster.stop();
  }
}

/** @returns how many were answered */
async function ask(subject, kind, forSeconds, connections) {
  const { count, failed } = await load({
    port: subject.port,
    requests: subject.requests[kind],
    seconds: forSeconds,
    connections,
  });
  if (failed > 0) throw new Error(`${subject.name}: ${failed} of ${count} requests failed`);
  return count;
}

async function requests() {
  for (const subject of subjects) for (const kind of ['write', 'read']) await ask(subject, kind, 3);
  // All at once: what the machine does besides differs from one second to the next by more than they do.
  const measure = async (subject, kind) => {
    const before = processorMs(subject.pid);
    const count = await ask(subject, kind, seconds);
    note(`KV 2 ${kind}, µs of processor time`, subject, ((processorMs(subject.pid) - before) * 1000) / count);
  };
  for (const _ of rounds)
    for (const kind of ['write', 'read']) await Promise.all(subjects.map((subject) => measure(subject, kind)));
}

const LOAD = 40_000;

async function memory() {
  const connections = Number(values['memory-connections']);
  // All at once: what is measured does not depend on how fast it goes.
  const use = async (subject) => {
    for (const kind of ['write', 'read'])
      for (let done = 0; done < LOAD;) done += await ask(subject, kind, 2, connections);
    note(`after ${LOAD} writes and as many reads, MB`, subject, residentMb(subject.pid));
  };
  await Promise.all(subjects.map(use));
}

needWrk();
if (parts.includes('start')) for (const _ of rounds) for (const subject of subjects) await start(subject);
if (parts.includes('memory')) await eachOnItsNode(memory, IDLE_MS);
if (parts.includes('requests')) await eachOnItsNode(requests);

/** Each round's figure by that of the first subject. */
const ratios = (list, first) => list.map((value, round) => value / first[round]);
const median = (list) => list.toSorted((a, b) => a - b)[list.length >> 1];
console.log(`| median (least), median of ratios | ${subjects.map(({ name }) => name).join(' | ')} |`);
console.log(`| --- |${' ---: |'.repeat(subjects.length)}`);
for (const [what, bySubject] of figures) {
  const [first] = bySubject.values();
  const cells = [...bySubject.values()].map(
    (list) =>
      `${median(list).toFixed(0)} (${Math.min(...list).toFixed(0)}), ${median(ratios(list, first)).toFixed(2)} ×`,
  );
  console.log(`| ${what} | ${cells.join(' | ')} |`);
}
