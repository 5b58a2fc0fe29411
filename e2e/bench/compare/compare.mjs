/** `npm run bench:compare`: the CPU time of builds side by side. docs/internals/benchmarks.md has the method. */
import { cpus } from 'node:os';
import { INSPECT } from '../../harness/inspector.mjs';
import { startServer } from '../fleet/servers.mjs';
import { APPS } from '../fleet/workloads.mjs';
import { markdown } from '../tables.mjs';
import { needWrk } from '../wrk.mjs';
import { programOfBuild } from './builds.mjs';
import { USAGE, readOptions } from './options.mjs';
import { PausedLoad } from './paused-load.mjs';
import { GROUPINGS, startProfile, sumProfile } from './profile.mjs';
import { WARM_UP_MS, alternate, meanOf, ratioOf, warmUp } from './rounds.mjs';

/** @typedef {Awaited<ReturnType<typeof startServer>>} Server */
/** @typedef {import('./paused-load.mjs').Round} Run */

/** A count, so that a slow build is compiled as far as a fast one. */
const WARM_UP_REQUESTS = 15_000;
const PROFILE_MS = 5000;
/** Smaller parts of a profile are summed in one row. */
const SHOWN_SHARE = 0.01;

let options;
try {
  options = readOptions(process.argv.slice(2));
} catch (error) {
  console.error(`${error.message}\n\n${USAGE}`);
  process.exit(2);
}
const { builds, workloads, nodes, rounds, roundMs } = options;
const names = builds.map(({ name }) => name.replace(/^\./, 'this checkout'));

/** @param {string} program @param {import('./builds.mjs').Build} build @returns {Promise<Server>} */
async function start(program, build) {
  const env = { ...build.env, COFFER_NODE_OPTIONS: `${INSPECT} ${build.env.COFFER_NODE_OPTIONS ?? ''}` };
  const server = await startServer(program, { nodes, apps: APPS, env });
  await server.cluster.putActiveFirst();
  return server;
}

/** @param {Server[]} servers @param {Run[][]} runs of each server @returns {string} */
function costTable(servers, runs) {
  const rows = runs.map((own, index) => {
    const compared = index === 0 ? '1' : ratioOf(own, runs[0], 'microseconds');
    const means = ['microseconds', 'mainThread'].map((figure) => meanOf(own, figure));
    return [names[index], compared, ...means, servers[index].cluster.megabytes()];
  });
  const figures = ['CPU, µs a request', "of that, leader's main thread", 'memory, MiB'];
  return markdown(['build', 'CPU ratio (95 % interval)', ...figures], rows);
}

/**
 * Profiling slows a server down, so its samples are scaled to the time that the rounds measured.
 *
 * @param {Server} server @param {string} workload @param {Run[]} runs
 * @returns {Promise<Map<string, number>>} microseconds or bytes for a request
 */
async function profileOf(server, workload, runs) {
  const load = new PausedLoad(server, workload);
  await load.round(WARM_UP_MS);
  const stop = await startProfile(server.cluster.nodes[0].process, options.profile);
  const { requests } = await load.round(PROFILE_MS);
  const sums = sumProfile(await stop(), GROUPINGS[options.by]);
  await load.end();
  const total = sums.values().reduce((sum, each) => sum + each);
  const scale = options.profile === 'cpu' ? meanOf(runs, 'mainThread') / total : 1 / requests;
  return new Map([['all', total], ...sums].map(([name, value]) => [name, value * scale]));
}

/** @param {string} heading @param {Map<string, number>[]} profiles @returns {string} */
function profileTable(heading, profiles) {
  const shown = profiles.flatMap((own) =>
    [...own.keys()].filter((key) => own.get(key) >= own.get('all') * SHOWN_SHARE),
  );
  const rows = [...new Set(shown)].map((name) => [name, ...profiles.map((own) => Math.round(own.get(name) ?? 0))]);
  const [all, ...parts] = rows.sort((a, b) => Math.max(...b.slice(1)) - Math.max(...a.slice(1)));
  const rest = profiles.map((_, index) => parts.reduce((left, row) => left - row[index + 1], all[index + 1]));
  return markdown([heading, ...names], [all, ...parts, ['others', ...rest]]);
}

needWrk();
const programs = [];
for (const build of builds) programs.push(await programOfBuild(build));
const servers = [];
for (const [index, build] of builds.entries()) servers.push(await start(programs[index], build));
await warmUp(servers, WARM_UP_REQUESTS);
console.log(`${cpus().length} cores (${cpus()[0].model}), nodes: ${nodes}, ${rounds} rounds of ${roundMs} ms`);
const measured = new Map();
for (const workload of workloads) {
  const runs = await alternate(servers, workload, rounds, roundMs);
  measured.set(workload, runs);
  console.log(`\n${workload}:\n\n${costTable(servers, runs)}`);
}
for (const [workload, runs] of options.profile === 'none' ? [] : measured) {
  const profiles = [];
  for (const [index, server] of servers.entries()) profiles.push(await profileOf(server, workload, runs[index]));
  const unit = options.profile === 'cpu' ? 'µs' : 'bytes';
  console.log(`\n${profileTable(`${workload}: leader's main thread, ${unit} a request`, profiles)}`);
}
process.exit();
