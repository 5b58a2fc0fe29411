/** `npm run test:controllers`: runs `pages.mjs` in a sandbox. Needs root and Go. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { REPORTERS } from '../../tools/test/task-command.mjs';
import { root } from '../harness/program.mjs';
import { controllerClients } from './clients.mjs';

const test = [process.execPath, ...REPORTERS, join(import.meta.dirname, 'pages.mjs')];
const env = { ...process.env, COFFER_CONTROLLER_CLIENTS: controllerClients };
process.exitCode = spawnSync(join(root, 'e2e/document/sandbox.sh'), test, { env, stdio: 'inherit' }).status ?? 1;
