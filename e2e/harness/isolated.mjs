/**
 * `isolated.mjs ARGUMENTS…` runs Node with the arguments in a network namespace that has loopback only. Where none can
 * be created, it runs Node as it is, and `skipWithout` of programs.mjs gives the reason to skip.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import {
  kubernetesPrograms,
  mongodbPrograms,
  motoRequirements,
  nomadPrograms,
  pythonPrograms,
} from '../../libs/testing/dist/databases/index.js';
import { isLong } from './long.mjs';
import { buildPlugins } from '../plugins/programs.mjs';
import { latestRelease, programOf, supportedReleases } from '../releases/releases.mjs';
import { hvacPython, terraform } from '../vault/programs.mjs';

const NAMESPACE = ['unshare', '--net', 'sh', '-ec', 'PATH=$PATH:/usr/sbin:/sbin ip link set lo up; exec "$@"', 'sh'];

// Installing moto and Kubernetes needs the network.
if (process.argv.some((argument) => /(terraform|import-engines)\.test\.mjs$/.test(argument)) && existsSync(terraform))
  pythonPrograms('e2e-moto', motoRequirements);
if (process.argv.some((argument) => argument.endsWith('aws-login.test.mjs')))
  pythonPrograms('e2e-moto', motoRequirements);
if (process.argv.some((argument) => argument.endsWith('import-engines.test.mjs'))) kubernetesPrograms();
if (process.argv.some((argument) => argument.endsWith('database-drivers.test.mjs'))) mongodbPrograms();
if (process.argv.some((argument) => argument.endsWith('nomad.test.mjs'))) nomadPrograms();
if (process.argv.some((argument) => argument.endsWith('cut-over.test.mjs')) && existsSync(terraform)) hvacPython();

// So does Go.
if (process.argv.some((argument) => argument.endsWith('plugins.test.mjs'))) buildPlugins();
if (process.argv.some((argument) => argument.endsWith('plugins/bench.mjs'))) buildPlugins(['secrets'], []);
if (process.argv.some((argument) => argument.endsWith('google.mjs'))) buildPlugins(['gcp']);

// So does the build of a release whose dependencies differ from the checkout's.
if (process.argv.some((argument) => argument.endsWith('releases/requests.test.mjs')))
  for (const release of isLong ? supportedReleases : [latestRelease]) await programOf(release);

const run = ([program, ...args], stdio) => spawnSync(program, args, { stdio }).status;
const prefix = run([...NAMESPACE, 'true'], 'ignore') === 0 ? NAMESPACE : [];
process.exitCode = run([...prefix, process.execPath, ...process.argv.slice(2)], 'inherit') ?? 1;
