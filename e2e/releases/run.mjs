/** `npm run test:releases -- [FILE…] [--test-name-pattern=…]`: the tests of this directory, for each supported release. */
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { root } from '../harness/program.mjs';

const ALL = [
  'surface.test.mjs',
  'requests.test.mjs',
  'rolling-upgrade.test.mjs',
  'upgrades.test.mjs',
  'mixed-cluster.test.mjs',
  'terraform.test.mjs',
];
const { flags = [], files = ALL } = Object.groupBy(process.argv.slice(2), (word) =>
  word.startsWith('-') ? 'flags' : 'files',
);

// These may need the network, which the tests do not have.
for (const name of ['releases', ...(files.some((file) => file.startsWith('terraform')) ? ['moto', 'vault'] : [])])
  execFileSync(process.execPath, ['e2e/harness/downloads.mjs', name], { cwd: root, stdio: 'inherit' });

const paths = files.map((file) => join(import.meta.dirname, file));
const args = ['e2e/harness/isolated.mjs', '--test', '--test-concurrency=1', '--test-reporter=spec', ...flags, ...paths];
const env = { ...process.env, COFFER_TEST_LONG: '1' };
process.exitCode = spawnSync(process.execPath, args, { cwd: root, env, stdio: 'inherit' }).status ?? 1;
