/** The outside services of rows: databases, directories and mocks. All servers share one of each. */

/** @type {Map<Function, Promise<unknown>>} */
const started = new Map();
/** @type {(() => unknown)[]} */
const cleanups = [];

/**
 * Starts a service for the current row, unless another server's set-up has.
 *
 * @template T
 * @param {(onStop: (cleanup: () => unknown) => void) => Promise<T>} start
 * @returns {Promise<T>}
 */
export function service(start) {
  const onStop = (cleanup) => void cleanups.push(cleanup);
  if (!started.has(start)) started.set(start, start(onStop));
  return started.get(start);
}

/** Stops all services, so that their background work does not slow down later rows. */
export async function stopServices() {
  started.clear();
  while (cleanups.length > 0) await cleanups.pop()();
}
