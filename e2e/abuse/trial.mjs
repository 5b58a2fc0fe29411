/** One family of attacks: what others noticed, and what it cost the server. */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { node as nodeProgram, pause, root } from '../harness/program.mjs';
import { gauge, watch, writtenMiB } from './gauges.mjs';
import { profile } from './profile.mjs';

/** What attackers leave behind counts as well, for so long. */
const AFTERMATH_SECONDS = 2;
/** Memory that an attack took has so much time to come back. */
const REST_SECONDS = 10;
/** The trial does not wait for the rest when less than this is left. */
const LITTLE_MIB = 50;

async function attack(job) {
  const child = spawn(nodeProgram, [join(root, 'e2e/abuse/attackers.mjs')], { stdio: ['pipe', 'pipe', 'inherit'] });
  child.stdin.end(JSON.stringify(job));
  return JSON.parse(await text(child.stdout));
}

/** The kinds take turns, each for its part of the time. Returns the sum of what their attackers did. */
async function attackByTurns(kinds, { seconds, ...job }) {
  const sum = {};
  for (const { name } of kinds)
    for (const [figure, value] of Object.entries(await attack({ ...job, kind: name, seconds: seconds / kinds.length })))
      sum[figure] = (sum[figure] ?? 0) + value;
  return sum;
}

/** The active node, and since when; undefined where no node tells. */
async function leadOf(cluster) {
  const answers = await Promise.all(
    cluster.nodes.map((node) => cluster.request(node, 'GET', 'sys/leader', { timeoutMs: 5000 }).catch(() => undefined)),
  );
  const active = answers.find((answer) => answer?.body?.is_self)?.body;
  return active && `${active.leader_address} since ${active.active_time}`;
}

/** Until little is left of what the nodes took, or their time is over. */
async function memoryComesBack(place, before) {
  const isBack = () =>
    place.cluster.nodes.every(
      ({ process }, index) => !process.alive || process.residentMiB - before[index].residentMiB < LITTLE_MIB,
    );
  const beganMs = performance.now();
  do await place.rest();
  while (!isBack() && performance.now() - beganMs < REST_SECONDS * 1000);
}

/**
 * @param {object} family of `kinds.mjs`
 * @param {Place} place of `place.mjs`
 * @param {object} options
 * @param {'active' | 'standby'} options.at whom the attackers connect to
 * @param {number} options.seconds of the attack, for all its kinds together
 * @param {string} options.from the attackers' address
 * @param {number} options.percent of one core that the attackers may take
 * @param {string} options.profileFile where a processor profile of the attacked node goes, if one is wanted
 * @returns what `judge` (verdict.mjs) and the report read
 */
export async function tryFamily(family, place, { at, seconds, from, percent, profileFile }) {
  const { cluster, clients, auditFile } = place;
  const target = at === 'active' ? await cluster.active() : (await cluster.standbys())[0];
  const leadBefore = await leadOf(cluster);
  const before = cluster.nodes.map(gauge);
  const writtenBefore = writtenMiB(cluster.nodes, auditFile);
  const profiling = profileFile && (await profile(target.process));
  await clients.next('attack');

  const watching = watch(cluster.nodes);
  const { port = target.apiPort, tlsPort, uninspectedTlsPort } = target;
  const attackers = await attackByTurns(family.kinds, { port, tlsPort, uninspectedTlsPort, seconds, from, percent });
  const busiest = await profiling?.end(profileFile);
  const during = cluster.nodes.map((node) => (node.process.alive ? gauge(node) : undefined));
  await pause(AFTERMATH_SECONDS * 1000);
  const attacked = await clients.next('after');
  await memoryComesBack(place, before);
  const peaks = watching.stop();
  const after = cluster.nodes.map((node) => (node.process.alive ? gauge(node) : undefined));
  const leadAfter = await leadOf(cluster);
  const written = writtenMiB(cluster.nodes, auditFile);
  for (const [where, mib] of Object.entries(writtenBefore)) written[where] = Math.max(0, written[where] - mib);
  return {
    family,
    attacked,
    attackers,
    busiest,
    lead: leadAfter === undefined ? 'unknown' : leadAfter === leadBefore ? 'stayed' : 'moved',
    written,
    servers: cluster.nodes.map((node, index) => ({
      id: node.id,
      attacked: node === target,
      before: before[index],
      during: during[index],
      peak: peaks[index],
      after: after[index],
      lastWords: after[index] ? undefined : node.process.log.slice(-500),
    })),
  };
}
