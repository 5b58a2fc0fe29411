const HOUR = 3600;
const DAY = 24 * HOUR;
const BUCKETS: readonly (readonly [seconds: number, name: string])[] = [
  [60, '1m'],
  [600, '10m'],
  [1200, '20m'],
  [HOUR, '1h'],
  [2 * HOUR, '2h'],
  [DAY, '1d'],
  [2 * DAY, '2d'],
  [7 * DAY, '7d'],
  [30 * DAY, '30d'],
];

/**
 * The label `creation_ttl`: the next of Vault's steps, `+Inf` for what is longer or never ends.
 *
 * @param seconds 0 for what never ends
 */
export function ttlBucket(seconds: number): string {
  if (seconds <= 0) return '+Inf';
  return BUCKETS.find(([limit]) => seconds <= limit)?.[1] ?? '+Inf';
}
