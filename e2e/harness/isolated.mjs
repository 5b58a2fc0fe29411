/**
 * `isolated.mjs ARGUMENTS…` runs Node with the arguments in a network namespace that has loopback only. Where none can
 * be created, it runs Node as it is, and `skipWithout` of vault/programs.mjs gives the reason to skip. Downloads come
 * first: see downloads.mjs.
 */
import { spawnSync } from 'node:child_process';

const NAMESPACE = ['unshare', '--net', 'sh', '-ec', 'PATH=$PATH:/usr/sbin:/sbin ip link set lo up; exec "$@"', 'sh'];

const run = ([program, ...args], stdio) => spawnSync(program, args, { stdio }).status;
const prefix = run([...NAMESPACE, 'true'], 'ignore') === 0 ? NAMESPACE : [];
process.exitCode = run([...prefix, process.execPath, ...process.argv.slice(2)], 'inherit') ?? 1;
