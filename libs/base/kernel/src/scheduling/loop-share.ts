/** What long work may take of one turn of the event loop, all of it together, in milliseconds. */
const SHARE_MS = 5;

/** When the work of this turn began; undefined before any has. */
let beganMs: number | undefined;
let nextTurn: Promise<void> | undefined;

/**
 * Asked between two steps of work that takes long in all, such as a list that a client has sent: other requests, and
 * the heartbeats of the cluster, get their turn.
 *
 * @returns what to wait for before the next step; undefined where it may begin at once
 */
export function loopShare(): Promise<void> | undefined {
  const nowMs = performance.now();
  beganMs ??= nowMs;
  nextTurn ??= new Promise((resolve) => {
    setImmediate(() => {
      beganMs = undefined;
      nextTurn = undefined;
      resolve();
    });
  });
  return nowMs - beganMs < SHARE_MS ? undefined : nextTurn;
}

/** As `map`, for many steps that take long in all: others get their turns between them. */
export async function mapSharing<T, R>(items: readonly T[], step: (item: T) => R): Promise<R[]> {
  const results: R[] = [];
  for (const item of items) {
    const turn = loopShare();
    if (turn) await turn;
    results.push(step(item));
  }
  return results;
}
