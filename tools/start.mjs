#!/usr/bin/env node
/**
 * `npm start`: installs and builds what is missing, then runs `coffer trial-cluster` with its data in ./data. Arguments
 * go to that command. COFFER_START_SET_UP skips installing and building.
 */
import { spawn } from 'node:child_process';
import { join, relative } from 'node:path';
import { installPackages, ownNode, root, step } from './install-packages.mjs';

const PARENT_CHECK_MS = 250;
const parent = process.ppid;

// By default SIGUSR1 opens a debugger to every user of this machine, and SIGUSR2 leaves the nodes running.
for (const signal of ['SIGUSR1', 'SIGUSR2']) process.on(signal, () => undefined);

if (process.env.COFFER_START_SET_UP === undefined) {
  installPackages();
  step('Building (about a minute the first time)', ownNode, ['tools/build.mjs']);
}

const coffer = join(root, 'apps/cli/bin/coffer');
const defaults = [`-data=${join(root, 'data')}`, `-program=./${relative(process.cwd(), coffer)}`];
// The IPC channel closes when this process dies, which stops the cluster.
const child = spawn(coffer, ['trial-cluster', ...defaults, ...process.argv.slice(2)], { stdio: [0, 1, 2, 'ipc'] });
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => child.kill(signal));
// npm forwards only SIGINT and SIGTERM. Any other signal that ends it leaves this process with a new parent.
if (process.env.npm_lifecycle_event === 'start')
  setInterval(() => {
    if (process.ppid !== parent) child.kill('SIGTERM');
  }, PARENT_CHECK_MS);
child.on('exit', (code) => process.exit(code ?? 1));
