/**
 * The highest epoch, index or beat that counts. Whoever may write to the database could name a higher one: beyond 2^53
 * the next number is the same one, and two nodes would hold one epoch.
 */
export const COUNT_MAX = 2 ** 50;

/** A count as a database keeps it, as a number or in digits; undefined for what is none, or out of bounds. */
export function storedCount(value: unknown): number | undefined {
  const count = typeof value === 'string' && /^\d{1,16}$/.test(value) ? Number(value) : value;
  return typeof count === 'number' && Number.isInteger(count) && count >= 0 && count <= COUNT_MAX ? count : undefined;
}
