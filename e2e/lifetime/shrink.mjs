/** Shortens a failing sequence by delta debugging. */
import { canOccur } from './order.mjs';
import { eventsOf } from './plan.mjs';

/**
 * @param {import('./plan.mjs').Step[]} steps up to the one that failed
 * @param {(steps: import('./plan.mjs').Step[]) => Promise<boolean>} fails whether these fail in the same way
 * @param {number} runsMax each run starts two sites
 */
export async function shrink(steps, fails, runsMax) {
  const tried = new Set();
  const attempt = async (candidate) => {
    const key = candidate.map(({ number }) => number).join();
    if (tried.size >= runsMax || tried.has(key) || !canOccur(eventsOf({ steps: candidate }))) return false;
    tried.add(key);
    if (!(await fails(candidate))) return false;
    steps = candidate;
    return true;
  };
  // The cause is usually recent, and short runs are cheap.
  for (let length = 1; length < steps.length; length *= 2) await attempt(steps.slice(-length));
  for (let size = Math.floor(steps.length / 2); size >= 1; size = size === 3 ? 2 : Math.floor(size / 2))
    for (let at = 0; at + size < steps.length;)
      if (!(await attempt(steps.toSpliced(at, size)))) at += size > 2 ? size : 1;
  return steps;
}
