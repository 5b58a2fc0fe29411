/** The flags of run.mjs and vault.mjs. */
import { parseArgs } from 'node:util';
import { releaseOf, serverCommandOf } from '../releases/releases.mjs';

/**
 * @param {Record<string, number | string>} defaults of the numeric flags
 * @returns {Promise<object>} their values, and with `--release=COMMIT` the `command` that starts its server
 */
export async function readOptions(defaults) {
  const options = Object.fromEntries([...Object.keys(defaults), 'release'].map((name) => [name, { type: 'string' }]));
  const { release, ...given } = parseArgs({ options }).values;
  const numbers = Object.entries({ ...defaults, ...given }).map(([name, value]) => {
    if (!/^\d+$/.test(value)) throw new Error(`--${name}: expected a whole number, got "${value}"`);
    return [name, Number(value)];
  });
  return { ...Object.fromEntries(numbers), command: release && (await serverCommandOf(releaseOf(release))) };
}
