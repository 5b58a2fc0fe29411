/** Vault, Terraform and Terraform's Vault provider, as `npm test -- setup/vault` installs them from conda-forge. */
import { existsSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { pythonPrograms } from '../../libs/testing/dist/databases/index.js';
import { cleanEnvironment, startDevServer } from '../harness/cluster.mjs';
import { root } from '../harness/program.mjs';

const prefix = join(root, 'node_modules/.cache/vault');

export const vault = join(prefix, 'bin/vault');
export const terraform = join(prefix, 'bin/terraform');
/** The directory for Terraform's `filesystem_mirror`. */
export const providerMirror = join(prefix, 'plugins');

/** Python with hvac. The first call needs the network, so `setup/hvac` makes it. */
export const hvacPython = () =>
  join(pythonPrograms('e2e-python', join(root, 'e2e/clients/python/requirements.txt')), 'python');

/** For these programs: without the user's Vault settings, and without checks for new versions. */
export const environment = (more = {}) => ({
  ...cleanEnvironment(),
  CHECKPOINT_DISABLE: '1',
  AWS_EC2_METADATA_DISABLED: 'true',
  ...more,
});

const hasLoopbackOnly = () =>
  Object.values(networkInterfaces()).every((list) => list.every(({ internal }) => internal));

/**
 * For the `skip` option of a test. The cloud clients in these programs call metadata addresses by default, so they run
 * only where there is no network: see isolated.mjs.
 *
 * @param {...string} paths of the programs that the test needs
 * @returns {string | false} why the test cannot run
 */
export function skipWithout(...paths) {
  const missing = paths.filter((path) => !existsSync(path));
  if (missing.length > 0) return `needs ${missing.join(' and ')}, which "npm test -- setup/vault" installs`;
  return hasLoopbackOnly() ? false : 'needs a network namespace with loopback only: root on Linux, with unshare and ip';
}

/** A Vault development server, as `startDevServer` returns it. */
export const startVault = (options = {}) =>
  startDevServer({ command: [vault, 'server'], env: environment(), ...options });
