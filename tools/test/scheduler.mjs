/** Tasks also wait for disks and timers: with claims of exactly the cores, these were idle for a fifth of the time. */
const CLAIMS_PER_CORE = 1.25;

/**
 * Runs as many tasks at once as keep the cores busy. Set-up comes first, then the tasks that need all cores, then the
 * longest, so that no core is left idle at the end.
 *
 * @template {Pick<import('./manifest.mjs').Task, 'name' | 'tier' | 'cores' | 'seconds' | 'after'>} T
 * @param {T[]} tasks
 * @param {number} cores
 * @param {(task: T) => Promise<void>} run
 */
export async function schedule(tasks, cores, run) {
  const capacity = cores * CLAIMS_PER_CORE;
  const claimOf = (task) => Math.min(task.cores, capacity);
  const rankOf = (task) => (task.tier === 'setup' ? 2 : 0) + (claimOf(task) === capacity ? 1 : 0);
  const waiting = tasks.toSorted((a, b) => rankOf(b) - rankOf(a) || b.seconds - a.seconds);
  const unfinished = new Set(tasks.map(({ name }) => name));
  const running = new Set();
  let free = capacity;
  const canStart = (task) => claimOf(task) <= free && !task.after.some((name) => unfinished.has(name));
  while (unfinished.size > 0) {
    for (let at; (at = waiting.findIndex(canStart)) !== -1;) {
      const [task] = waiting.splice(at, 1);
      free -= claimOf(task);
      const done = run(task).then(() => {
        free += claimOf(task);
        unfinished.delete(task.name);
        running.delete(done);
      });
      running.add(done);
    }
    await Promise.race(running);
  }
}
