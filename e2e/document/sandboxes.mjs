/** Runs the document in sandboxes side by side, and fetches for them what they ask for. */
import { spawn, spawnSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { sharedFolder } from '../containers/built.mjs';
import { expectations } from './expectations.mjs';
import { cache, fetchPackages } from './packages.mjs';

const here = (path) => fileURLToPath(new URL(path, import.meta.url));
/** They wait for much of their time. */
const SIDE_BY_SIDE = 3;

/** Sections of a chapter that use one server share a sandbox; one with servers of its own has its own. */
function sandboxOf({ id }) {
  const { server, items = [] } = expectations[id] ?? {};
  if (items.every(({ lacks }) => lacks)) return 'nothing to try';
  return server === 'none' ? id : `${id.split('/')[0]} ${server}`;
}

export const isPossible = () => process.getuid?.() === 0 && spawnSync(here('sandbox.sh'), ['true']).status === 0;

/** Runs some sections in a sandbox (run.mjs). @returns {Promise<object[]>} its results */
function runInSandbox(task, running) {
  const child = spawn(here('sandbox.sh'), [process.execPath, here('run.mjs')], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    env: {
      ...process.env,
      COFFER_TEST_SHARED: sharedFolder(),
      SANDBOX_SHARED: cache,
      SANDBOX_MOUNTS: `${sharedFolder()} ${sharedFolder()} ro`,
    },
  });
  running.add(child);
  const results = [];
  child.on('message', async ({ result, wants, text }) => {
    if (result) results.push(result);
    if (wants) child.send(await fetchPackages(wants, text));
  });
  child.send(task);
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code, signal) => {
      running.delete(child);
      if (code === 0) resolve(results);
      else reject(new Error(`the sandbox of ${task.sections.join(', ')} ended with ${code ?? signal}`));
    });
  });
}

/** @returns {Promise<object[]>} the results of all sections, in the document's order */
export async function runInSandboxes(sections, task) {
  mkdirSync(cache, { recursive: true });
  const isWanted = ({ items }) => items.some(({ id }) => !task.only || id.includes(task.only));
  const size = (own) => own.reduce((sum, { items }) => sum + items.length, 0);
  // what takes longest begins first
  const waiting = [...Map.groupBy(sections.filter(isWanted), sandboxOf).values()].sort((a, b) => size(b) - size(a));
  const running = new Set();
  for (const name of ['SIGINT', 'SIGTERM'])
    process.once(name, () => {
      for (const child of running) child.kill('SIGKILL'); // all in a sandbox ends with it
      process.exit(130);
    });
  const results = [];
  const lane = async () => {
    for (let own = waiting.shift(); own; own = waiting.shift())
      results.push(...(await runInSandbox({ ...task, sections: own.map(({ id }) => id) }, running)));
  };
  await Promise.all(Array.from({ length: SIDE_BY_SIDE }, lane));
  return results.sort((a, b) => a.line - b.line);
}
