/** The longest pause: it leaves a guesser with so few codes a day that he needs years. */
const PAUSE_MS_MAX = 15 * 60_000;

/** Failures are forgotten so long after the last one: longer than any pause, or waiting would pay. */
export const FORGET_FAILURES_MS = 60 * 60_000;

/**
 * How long no code counts after a wrong one, in milliseconds: after every `max` in a row one period, and twice as long
 * each time.
 *
 * @param failures wrong codes since the last right one, with this one
 */
export function pauseMsAfter(failures: number, max: number, periodSeconds: number): number {
  if (failures % max !== 0) return 0;
  return Math.min(periodSeconds * 1000 * 2 ** (failures / max - 1), PAUSE_MS_MAX);
}
