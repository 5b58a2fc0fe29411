/**
 * The check of the docs, and ESLint on all files with the project graph: without it, the rule of who may import whom passes
 * everything. Arguments go to ESLint, such as `--prune-suppressions` after some of what `eslint-suppressions.json` counts was mended.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../install-packages.mjs';

function run(...args) {
  const env = { ...process.env, NX_DAEMON: 'false' };
  const { status } = spawnSync(process.execPath, args, { cwd: root, env, stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}

const folder = mkdtempSync(join(tmpdir(), 'coffer-lint-'));
process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
const file = join(folder, 'graph.json');
run('node_modules/nx/dist/bin/nx.js', 'graph', `--file=${file}`);
// After an error in a plugin, Nx still writes a partial graph and exits with 0.
if (!JSON.parse(readFileSync(file, 'utf8')).graph.nodes['@coffer/kernel']?.data.targets.lint)
  throw new Error('the project graph lacks the packages or their targets');
run('tools/tidy/docs.mjs');
run('tools/tidy/import-cycles.mjs');
// Syntax trees are large and short-lived: with room for them, a sixth of the work falls away.
const room = ['--min-semi-space-size=64', '--max-semi-space-size=64'];
run(...room, 'node_modules/eslint/bin/eslint.js', '--max-warnings', '0', '.', ...process.argv.slice(2));
