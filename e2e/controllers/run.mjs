/** `npm run test:controllers`: builds the program in `go/`, and runs `pages.mjs` in a sandbox. Needs root and Go. */
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { kubernetesPrograms } from '../../libs/testing/dist/databases/index.js';
import { QUICK } from '../plugins/programs.mjs';
import { root } from '../harness/program.mjs';

const program = join(root, 'node_modules/.cache/controller-clients');

// These two need the network, which the sandbox lacks.
kubernetesPrograms();
execFileSync('go', ['build', '-mod=readonly', '-buildvcs=false', ...QUICK, '-o', program], {
  cwd: join(import.meta.dirname, 'go'),
  stdio: 'inherit',
});

const reporters = ['spec', join(root, 'tools/test/count-reporter.mjs')].flatMap((name) => [
  `--test-reporter=${name}`,
  '--test-reporter-destination=stdout',
]);
const test = [process.execPath, ...reporters, join(import.meta.dirname, 'pages.mjs')];
const env = { ...process.env, COFFER_CONTROLLER_CLIENTS: program };
process.exitCode = spawnSync(join(root, 'e2e/document/sandbox.sh'), test, { env, stdio: 'inherit' }).status ?? 1;
