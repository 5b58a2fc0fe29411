import { lasts } from '../words/time.ts';

const DATE = /^(\d{4}-\d\d-\d\d)(?:T(?!24)\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d))?$/;

/** The time of the custom metadata `expires_at`, if it is valid. It accepts the same dates as the server. */
export function expiryMs(date: string): number | undefined {
  const day = DATE.exec(date)?.[1];
  const ms = Date.parse(date);
  // Date.parse takes 30 February for a day in March.
  return day === undefined || Number.isNaN(ms) || !new Date(day).toISOString().startsWith(day) ? undefined : ms;
}

/** That date with the time that is left. */
export function expiryText(date: string, nowMs: number): string {
  const ms = expiryMs(date);
  if (ms === undefined) return `${date} (not a valid date)`;
  return `${date} (${ms > nowMs ? `in ${lasts((ms - nowMs) / 1000)}` : 'expired'})`;
}
