import { lasts } from '../words/time.ts';

const DATE = /^(\d{4}-\d\d-\d\d)(?:T(?!24)\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d))?$/;

/** The custom metadata `expires_at` with the time that is left. It accepts the same dates as the server. */
export function expiryText(date: string, nowMs: number): string {
  const day = DATE.exec(date)?.[1];
  const leftMs = Date.parse(date) - nowMs;
  // Date.parse takes 30 February for a day in March.
  if (day === undefined || Number.isNaN(leftMs) || !new Date(day).toISOString().startsWith(day))
    return `${date} (not a valid date)`;
  return `${date} (${leftMs > 0 ? `in ${lasts(leftMs / 1000)}` : 'expired'})`;
}
