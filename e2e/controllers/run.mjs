/** `npm run test:controllers`: runs `pages.mjs` in a sandbox. Needs root and Go. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { root } from '../harness/program.mjs';
import { controllerClients } from './clients.mjs';

const reporters = ['spec', join(root, 'tools/test/count-reporter.mjs')].flatMap((name) => [
  `--test-reporter=${name}`,
  '--test-reporter-destination=stdout',
]);
const test = [process.execPath, ...reporters, join(import.meta.dirname, 'pages.mjs')];
const env = { ...process.env, COFFER_CONTROLLER_CLIENTS: controllerClients };
process.exitCode = spawnSync(join(root, 'e2e/document/sandbox.sh'), test, { env, stdio: 'inherit' }).status ?? 1;
