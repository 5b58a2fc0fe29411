#!/usr/bin/env node
/**
 * `npm start`: installs and builds what is missing, then runs `coffer trial-cluster` with its data in ./data. Arguments
 * go to that command. COFFER_START_SET_UP skips installing and building.
 */
import { spawn } from 'node:child_process';
import { join, relative } from 'node:path';
import { installPackages, ownNode, root, step } from './install-packages.mjs';

// By default SIGUSR1 opens a debugger to every user of this machine, and SIGUSR2 leaves the nodes running.
for (const signal of ['SIGUSR1', 'SIGUSR2']) process.on(signal, () => undefined);

if (process.env.COFFER_START_SET_UP === undefined) {
  installPackages();
  step('Building (about a minute the first time)', ownNode, ['tools/build.mjs']);
}

const coffer = join(root, 'apps/cli/bin/coffer');
const defaults = [`-data=${join(root, 'data')}`, `-program=./${relative(process.cwd(), coffer)}`];
const child = spawn(coffer, ['trial-cluster', ...defaults, ...process.argv.slice(2)], { stdio: 'inherit' });
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal));
child.on('exit', (code) => process.exit(code ?? 1));
