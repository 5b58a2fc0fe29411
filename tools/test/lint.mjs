/**
 * The check of the docs, and ESLint on all files with the project graph: without it, the rule of who may import whom passes
 * everything. Arguments go to ESLint, such as `--prune-suppressions` after some of what `eslint-suppressions.json` counts was mended.
 */
import { spawnSync } from 'node:child_process';
import { root } from '../install-packages.mjs';
import { readProjectGraph } from './project-graph.mjs';

function run(...args) {
  const env = { ...process.env, NX_DAEMON: 'false' };
  const { status } = spawnSync(process.execPath, args, { cwd: root, env, stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}

/** From `test:changed`, which has computed the graph. */
const changed = process.env.COFFER_LINT_FILES && JSON.parse(process.env.COFFER_LINT_FILES);
if (!changed) readProjectGraph();
run('tools/tidy/docs.mjs');
run('tools/tidy/import-cycles.mjs');
// Syntax trees are large and short-lived: with room for them, a sixth of the work falls away.
const room = ['--min-semi-space-size=64', '--max-semi-space-size=64'];
const files = changed?.filter((file) => /\.([cm]js|tsx?)$/.test(file)) ?? ['.'];
if (files.length > 0)
  run(
    ...room,
    'node_modules/eslint/bin/eslint.js',
    '--max-warnings=0',
    '--no-warn-ignored',
    ...files,
    ...process.argv.slice(2),
  );
