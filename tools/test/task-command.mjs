/** The arguments and the environment of a task's process. */
import { mkdtempSync, symlinkSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { root } from '../install-packages.mjs';
import { findProgram } from './requirements.mjs';

/** @typedef {import('./manifest.mjs').Task} Task */

/** All that the fast tier finds in its PATH, so that it cannot come to depend on a package of this machine. */
const BASE_PROGRAMS =
  'bash cat chmod cp dirname echo env false grep gzip head id ln ls mkdir mkfifo mv printf readlink rm sed setpriv sh sleep tar touch true';

export const REPORTERS = ['spec', join(root, 'tools/test/count-reporter.mjs')].flatMap((name) => [
  `--test-reporter=${name}`,
  '--test-reporter-destination=stdout',
]);

/** @param {Task} task @param {{seed: number, isLong?: boolean, namePattern?: string}} run @returns {string[]} for Node */
export function argumentsOf({ run, files, needs }, { seed, isLong, namePattern }) {
  const prefix = needs.includes('netns') ? ['e2e/harness/isolated.mjs'] : [];
  if (needs.includes('opencryptoki')) prefix.push('e2e/harness/with-opencryptoki.mjs');
  if (process.env.COFFER_PLANTED) prefix.push('--import=./tools/test/planted/plant.mjs');
  if (run) return [...prefix, ...run.replace(/(?<=--seed=)\d+/, (fixed) => Number(fixed) + seed).split(' '), ...files];
  if (files[0].endsWith('.spec.ts')) return [...prefix, 'tools/test/specs.mjs', ...files];
  return [
    ...prefix,
    ...['--test', '--test-isolation=none', `--test-timeout=${isLong ? 3_600_000 : 600_000}`],
    ...(namePattern ? [`--test-name-pattern=${namePattern}`] : []),
    ...REPORTERS,
    ...files,
  ];
}

/** @param {string} scratch @returns {NodeJS.ProcessEnv} */
function bareMachine(scratch) {
  const [HOME, PATH] = ['home-', 'bin-'].map((name) => mkdtempSync(join(scratch, name)));
  symlinkSync(process.execPath, join(PATH, 'node'));
  for (const name of BASE_PROGRAMS.split(' ').filter(findProgram)) symlinkSync(findProgram(name), join(PATH, name));
  return { HOME, PATH };
}

/**
 * @param {Task} task
 * @param {{seed: number, variables?: object, scratch: string}} run
 * @returns {NodeJS.ProcessEnv}
 */
export function environmentOf({ tier, env }, { seed, variables, scratch }) {
  const isFast = tier === 'fast';
  // A developer's own server and proxy are none of the tests' business. Other tiers download through the proxy.
  const isForeign = (name) => /^(VAULT|BAO)_|^NODE_TEST_CONTEXT$/.test(name) || (isFast && /_proxy$/i.test(name));
  return {
    // With more room, programs in Go collect garbage less often.
    GOGC: '400',
    ...env,
    ...variables,
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !isForeign(name))),
    PATH: `${join(root, 'node_modules/.bin')}${delimiter}${process.env.PATH}`,
    ...(isFast && bareMachine(scratch)),
    // The default of macOS leaves too little of a socket path's 104 bytes, and is behind a symbolic link.
    ...(process.platform === 'darwin' && { TMPDIR: '/private/tmp' }),
    AWS_EC2_METADATA_DISABLED: 'true',
    FORCE_COLOR: '0',
    COFFER_TEST_DRIVER: env.COFFER_TEST_DRIVER,
    COFFER_TEST_SEED: String(seed),
    COFFER_TEST_SHARED: process.env.COFFER_TEST_SHARED ?? scratch,
  };
}
