import { setTimeout as pause } from 'node:timers/promises';

/** Ends `eventually` at once: what it waits for can no longer happen. */
export class Hopeless extends Error {}

type Truthy<T> = Exclude<T, false | undefined | null | 0 | ''>;

/**
 * Polls until the result is truthy. The time limit only guards against a hang.
 *
 * @param what names it in the error
 * @param attempt may throw, which counts as "not yet", except for a `Hopeless` error
 * @param everyMs by default it backs off to 250 ms, since polling takes CPU from what it waits for
 * @throws Error with the last failure after `withinMs`
 */
export async function eventually<T>(
  what: string,
  attempt: () => T | Promise<T>,
  withinMs = 120_000,
  everyMs?: number,
): Promise<Truthy<T>> {
  const startMs = performance.now();
  for (;;) {
    let cause: unknown;
    try {
      const found = await attempt();
      if (found) return found as Truthy<T>;
    } catch (error) {
      if (error instanceof Hopeless) throw error;
      cause = error;
    }
    const waitedMs = performance.now() - startMs;
    if (waitedMs > withinMs) {
      const last = cause instanceof Error ? ` (last: ${cause.message})` : '';
      throw new Error(`${what}: not within ${String(withinMs)} ms${last}`, { cause });
    }
    await pause(everyMs ?? Math.min(250, 10 + waitedMs / 10));
  }
}

/** `eventually` for a cheap condition that must not throw. The error quotes its source. */
export async function until(condition: () => unknown): Promise<void> {
  const attempt = async (): Promise<unknown> => {
    try {
      return await condition();
    } catch (cause) {
      throw new Hopeless(`${String(condition)}: ${String(cause)}`, { cause });
    }
  };
  await eventually(String(condition), attempt, undefined, 2);
}

/** Waits until what happens next has a later timestamp than all that has happened. */
export async function nextMillisecond(): Promise<void> {
  const nowMs = Date.now();
  await until(() => Date.now() > nowMs);
}
