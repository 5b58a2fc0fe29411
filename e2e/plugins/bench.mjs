/** Reads through the same plugin under Vault and Coffer, with wrk. Each read makes one storage call. Run it by isolated.mjs,
 * after `npm test -- setup/go-plugins`. */
import { execFileSync } from 'node:child_process';
import { must, startDevServer } from '../harness/cluster.mjs';
import { skipWithout, startVault, vault } from '../vault/programs.mjs';
import { buildPlugins, devFlags, pluginDirectory, register, removeDirectory } from './programs.mjs';

const problem = skipWithout(vault);
if (problem) throw new Error(problem);
buildPlugins(['secrets'], []);

function read({ url, token }, seconds) {
  const args = ['-t1', '-c32', `-d${seconds}s`, '-H', `X-Vault-Token: ${token}`, `${url}/v1/app/items/a`];
  const output = execFileSync('wrk', args, { encoding: 'utf8' });
  if (output.includes('Non-2xx')) throw new Error(output);
  return Number(/(\d+) requests in/.exec(output)[1]);
}

const SECONDS = 10;
/** By count, so that the JIT compiler has done as much on a busy machine as on an idle one. */
const WARM_UP_READS = 10_000;
const directory = pluginDirectory('secrets');
for (const [name, start] of Object.entries({ Vault: startVault, Coffer: startDevServer })) {
  const server = await start({ flags: devFlags(directory) });
  try {
    await register(server, directory, 'secret', 'app', 'secrets');
    await must(server, 'POST', 'sys/mounts/app', { type: 'app' });
    await must(server, 'POST', 'app/items/a', { password: 'x'.repeat(100) });
    for (let reads = 0; reads < WARM_UP_READS;) reads += read(server, SECONDS);
    const before = server.process.processorMs;
    const count = read(server, SECONDS);
    const microseconds = Math.round(((server.process.processorMs - before) * 1000) / count);
    console.log(`${name}: ${Math.round(count / SECONDS)} reads/s, ${microseconds} µs of the server's CPU for each`);
  } finally {
    await server.stop();
  }
}
removeDirectory(directory);
