/** `npm run bench:features`: times each feature beside peers. docs/internals/benchmarks.md has the method. */
import { cpus } from 'node:os';
import { skipWithout } from '../../vault/programs.mjs';
import { SeededData } from './data.mjs';
import { Trial, measure } from './measure.mjs';
import { USAGE, readOptions } from './options.mjs';
import { PROFILED_SERVER_ENV, profileTables } from './profiles.mjs';
import { resultsTable, speedOf } from './report.mjs';
import { Server } from './server.mjs';
import { stopServices } from './services.mjs';

function exitWithUsage(message) {
  console.error(`${message}\n\n${USAGE}`);
  process.exit(2);
}

let options;
try {
  options = readOptions(process.argv.slice(2));
} catch (error) {
  exitWithUsage(error.message);
}
if (options.list) {
  console.log(options.rows.map(({ name }) => name).join('\n'));
  process.exit();
}
// The servers' cloud clients must not reach a real cloud or a metadata address.
const networkProblem = skipWithout();
if (networkProblem) exitWithUsage(`This benchmark ${networkProblem}.`);

const data = new SeededData(options);
const servers = [];
for (const program of options.programs) {
  const isProfiled = options.profile && servers.length === 0;
  servers.push(await Server.start(program, data, isProfiled ? PROFILED_SERVER_ENV : {}));
}
const [subject] = servers;
if (options.profile && !subject.isCoffer) exitWithUsage('--profile: the subject must be a build of Coffer');

/** @param {import('./rows.mjs').Row} row @returns {Server[]} */
function serversOf(row) {
  if (row.isFloor) return [subject];
  return servers.filter((server) => server.isCoffer || !row.cofferOnly);
}

/** @param {import('./rows.mjs').Row} row @returns {Promise<import('./report.mjs').Measured>} */
async function runRow(row) {
  const trials = serversOf(row).map((server) => new Trial(row, server));
  await measure(trials, data, options);
  if (options.profile && !row.isFloor) {
    const [own] = trials;
    await own.attempt(async () => console.log(`${(await profileTables(own, options.by)).join('\n\n')}\n`));
  }
  for (const trial of trials) await trial.finish().catch((error) => (trial.error ??= error));
  await stopServices();
  const measured = { row, results: servers.map((server) => trials.find((trial) => trial.server === server)?.result) };
  console.error(`${process.uptime().toFixed(0)} s: ${row.name}: ${speedOf(measured)}`);
  for (const { server, error } of trials) if (error) console.error(`${server.cluster.version} failed:`, error);
  return measured;
}

const all = [];
for (const row of options.rows) if (serversOf(row).includes(subject)) all.push(await runRow(row));

const { seed, scale, rounds, seconds } = options;
const names = servers.map(({ cluster }) => cluster.version);
console.log(
  `${cpus().length} cores (${cpus()[0].model}), seed ${seed}, scale ${scale}, ${rounds} rounds of ${seconds} s`,
);
console.log(`\n${resultsTable(all, names, scale)}\n`);
// A peer's failure spoils the comparison, too.
const failed = all.filter(({ results }) => results.some((result) => result?.error)).length;
console.log(`${all.length - failed} passed, ${failed} failed`);
process.exit(failed > 0 ? 1 : 0);
