/**
 * How often some work lets the event loop run when each of its steps uses up the time share of `loopShare`. The count
 * does not depend on the speed of the machine.
 */
export async function loopIterationsDuring(work: () => unknown): Promise<number> {
  let nowMs = performance.now();
  performance.now = () => (nowMs += 10);
  let iterations = 0;
  let immediate = setImmediate(function count() {
    iterations++;
    immediate = setImmediate(count);
  });
  try {
    await work();
    return iterations;
  } finally {
    clearImmediate(immediate);
    // Uncovers the prototype's method.
    Reflect.deleteProperty(performance, 'now');
    // Ends the time share that began by the false clock.
    await new Promise((resolve) => setImmediate(resolve));
  }
}
