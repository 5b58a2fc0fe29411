#!/usr/bin/env node
/**
 * Builds everything: type check and compile all packages (project references, so only what changed), bundle the
 * command line and build the docs site. `npm run build`.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { installNode, ownNode, root } from './install-packages.mjs';

installNode();

/** The compiler is written in Go: with more room it collects garbage less often, a fifth of its work. */
const env = { GOGC: '400', ...process.env };

/** @param {...string} args for Node @returns {Promise<number>} its exit code */
async function run(...args) {
  const [status] = await once(spawn(ownNode, args, { cwd: root, env, stdio: 'inherit' }), 'exit');
  return status ?? 1;
}

// Each step reads only the sources, so none waits for another.
const statuses = await Promise.all([
  // Packages are checked side by side. Several checkers in one would each work out the same types of its neighbours.
  run('node_modules/tsc-native/bin/tsc', '-b', '--checkers', '1'),
  run('apps/cli/build.mjs'),
  run('tools/docs/site.mjs'),
]);
const failure = statuses.find((status) => status !== 0);
if (failure) process.exit(failure);

// npm links bins of workspaces when it installs; after a build without one, do the same.
const link = join(root, 'node_modules/.bin/coffer');
if (!existsSync(link)) {
  mkdirSync(dirname(link), { recursive: true });
  symlinkSync('../../apps/cli/bin/coffer', link);
}
