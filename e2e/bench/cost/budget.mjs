/** @typedef {import('./count.mjs').Costs} Costs */

const EXCESS_MAX = 1.1;
/** Below this share, the budget would hide a regression, or the probe has stopped counting. */
const SHARE_MIN = 0.75;

/**
 * @param {Costs} costs
 * @param {Costs} budget
 * @returns {(string | undefined)[]} for each count of either, what is wrong with it
 */
export function checkBudget(costs, budget) {
  return Object.keys({ ...costs, ...budget }).flatMap((workload) =>
    Object.keys({ ...costs[workload], ...budget[workload] }).map((name) => {
      const [count, allowed] = [costs[workload]?.[name], budget[workload]?.[name]];
      const what = `${workload}: ${name}`;
      if (!Number.isFinite(count)) return `${what} was not counted`;
      if (!Number.isFinite(allowed)) return `${what} has no budget`;
      if (count > allowed * EXCESS_MAX) return `${what} is ${count}, more than a tenth over its budget of ${allowed}`;
      return count < allowed * SHARE_MIN ? `${what} is only ${count}: lower its budget of ${allowed}` : undefined;
    }),
  );
}
