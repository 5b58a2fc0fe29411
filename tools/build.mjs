#!/usr/bin/env node
/**
 * Builds everything: type check and compile all packages (project references, so only what changed), then bundle the
 * command line and build the docs site. `npm run build`.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { installNode, ownNode, root } from './install-packages.mjs';

installNode();

/** The compiler is written in Go: with more room it collects garbage less often, a fifth of its work. */
const env = { GOGC: '400', ...process.env };

function run(...args) {
  const { status } = spawnSync(ownNode, args, { cwd: root, env, stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}

// Packages are checked side by side. Several checkers in one would each work out the same types of its neighbours.
run('node_modules/tsc-native/bin/tsc', '-b', '--checkers', '1');
run('apps/cli/build.mjs');
run('tools/docs/site.mjs');

// npm links bins of workspaces when it installs; after a build without one, do the same.
const link = join(root, 'node_modules/.bin/coffer');
if (!existsSync(link)) {
  mkdirSync(dirname(link), { recursive: true });
  symlinkSync('../../apps/cli/bin/coffer', link);
}
