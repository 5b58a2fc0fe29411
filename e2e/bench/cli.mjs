/**
 * Times `kv get` and `run -- true` in alternating rounds, beside the latest release, Vault, and any other builds.
 *
 *   node e2e/harness/isolated.mjs e2e/bench/cli.mjs [PROGRAM...]
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { startDevServer } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';
import { latestRelease, serverCommandOf } from '../releases/releases.mjs';
import { environment, skipWithout, vault } from '../vault/programs.mjs';
import { quantile } from './figures.mjs';
import { markdown } from './tables.mjs';

const [WARM_UPS, ROUNDS] = [3, 60];
const GET = ['kv', 'get', 'secret/app'];
const RUN = ['run', '-path=secret/app', '--', 'true'];

assert.equal(skipWithout(vault), false);
const commands = [
  ['kv get', coffer, GET],
  ['run', coffer, RUN],
  ['kv get, latest release', (await serverCommandOf(latestRelease))[0], GET],
  ['kv get, Vault', vault, GET],
  ...process.argv.slice(2).map((program) => [`kv get, ${program}`, program, GET]),
].map(([name, program, args]) => ({ name, program, args, timesMs: [] }));

const server = await startDevServer();
try {
  const env = environment({ HOME: server.folder, VAULT_ADDR: server.url, VAULT_TOKEN: server.token });
  execFileSync(coffer, ['kv', 'put', 'secret/app', 'A=1', 'B=2', 'C=3', 'D=4', 'E=5'], { env });
  for (let round = -WARM_UPS; round < ROUNDS; round++)
    for (const { program, args, timesMs } of round % 2 ? commands : commands.toReversed()) {
      const startMs = performance.now();
      execFileSync(program, args, { env });
      if (round >= 0) timesMs.push(performance.now() - startMs);
    }
} finally {
  await server.stop();
}

const rows = commands.map(({ name, timesMs }) => {
  const ratios = timesMs.map((ms, round) => ms / commands[0].timesMs[round]);
  return [name, quantile(timesMs, 0.5).toFixed(0), quantile(ratios, 0.5).toFixed(2)];
});
console.log(markdown(['Command', 'Median ms', 'Median ratio to the first'], rows));
