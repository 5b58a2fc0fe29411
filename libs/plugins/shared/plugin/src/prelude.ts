/** Runs first in a bundled plugin, before any other module. */
import { Console } from 'node:console';

// The first line of standard output must be the handshake, and servers log only standard error.
globalThis.console = new Console(process.stderr);
