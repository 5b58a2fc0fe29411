/** Where the program is, and what every end-to-end test needs of the machine: a free port, a folder, time. */
import { join } from 'node:path';

export { Hopeless, eventually, until } from '../../libs/testing/dist/eventually.js';
export { testSeed } from '../../libs/testing/dist/test-run.js';
export { freePort, freePorts } from '../../libs/testing/dist/free-port.js';

export const root = join(import.meta.dirname, '../..');

/** The Node that the program runs on (the workspace brings its own). */
export const node = join(root, 'node_modules/node/bin/node');

/** The command line; the build makes it. */
export const coffer = join(root, 'apps/cli/bin/coffer');

/** How a server is started: `[command, ...arguments]`, to be followed by flags of `server`. */
export const serverCommand = (program = coffer) => [program, 'server'];

export const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
