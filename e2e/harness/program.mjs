/** Where the program is, and what every end-to-end test needs of the machine: a free port, a folder, time. */
import { join } from 'node:path';

export { freePort, freePorts } from '../../libs/testing/dist/free-port.js';

export const root = join(import.meta.dirname, '../..');

/** The Node that the program runs on (the workspace brings its own). */
export const node = join(root, 'node_modules/node/bin/node');

/** The command line; the build makes it. */
export const coffer = join(root, 'apps/cli/bin/coffer');

/** How a server is started: `[command, ...arguments]`, to be followed by flags of `server`. */
export const serverCommand = (program = coffer) => [program, 'server'];

/** What is waited for can never come. */
export class Hopeless extends Error {}

export const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/**
 * Asks again until the answer is truthy. The time is a guard against what never comes, not a figure: on a busy machine all takes longer.
 *
 * @param {string} what names it in the error
 * @param {() => Promise<unknown>} attempt may throw: that counts as "not yet", but for a `Hopeless` one
 * @param {number} [everyMs] by default it backs off from 50 to 250 ms: polling takes CPU from what is waited for
 * @throws Error with the last failure after `withinMs`
 */
export async function eventually(what, attempt, withinMs = 120_000, everyMs = undefined) {
  const start = Date.now();
  const end = start + withinMs;
  let last;
  for (;;) {
    try {
      const found = await attempt();
      if (found) return found;
      last = undefined;
    } catch (error) {
      if (error instanceof Hopeless) throw error;
      last = error;
    }
    if (Date.now() > end)
      throw new Error(`${what}: not within ${withinMs} ms${last ? ` (last: ${last.message})` : ''}`, { cause: last });
    await pause(everyMs ?? Math.min(250, 50 + (Date.now() - start) / 50));
  }
}
