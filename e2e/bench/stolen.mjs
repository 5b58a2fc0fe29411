/** The time that the host of a virtual machine gives to others (Linux). Rates fall to a fifth while it does. */
import { readFileSync } from 'node:fs';

/** A measurement counts where the host took no more than this share of the processors. */
const STOLEN_MAX = 0.03;
const TRIES = 3;
/** In the first line of `/proc/stat`; the columns behind it are counted before it, too (proc_stat(5)). */
const STEAL = 7;

function ticks() {
  const columns = readFileSync('/proc/stat', 'utf8').split('\n')[0].split(/ +/).slice(1).map(Number);
  return { stolen: columns[STEAL], all: columns.slice(0, STEAL + 1).reduce((sum, each) => sum + each) };
}

/** @returns {() => number} the share that was stolen since this call, from 0 to 1 */
function watchStolen() {
  const before = ticks();
  return () => {
    const now = ticks();
    return (now.stolen - before.stolen) / Math.max(1, now.all - before.all);
  };
}

/** Measures again where the host disturbed it. After three tries the least disturbed one counts, whatever it found. */
export async function undisturbed(measure) {
  let best = { stolen: Infinity };
  for (let tries = 0; tries < TRIES && best.stolen > STOLEN_MAX; tries++) {
    const stolenSince = watchStolen();
    const found = { figures: await measure(), stolen: stolenSince() };
    if (found.stolen < best.stolen) best = found;
  }
  if (best.stolen > STOLEN_MAX) console.error(`the host took ${(best.stolen * 100).toFixed(0)} % of a measurement`);
  return best.figures;
}
