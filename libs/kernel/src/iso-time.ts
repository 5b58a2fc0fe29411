/** Audit entries and answers come by the thousand in a second, and `toISOString` is slow. */
let latest = { second: Number.NaN, text: '' };

const FRACTIONS = Array.from({ length: 1000 }, (_, ms) => `${String(ms).padStart(3, '0')}Z`);

/** RFC 3339 with milliseconds, as `toISOString` has it. @param ms since 1970 */
export function isoTime(ms: number): string {
  const second = Math.floor(ms / 1000);
  if (second !== latest.second) latest = { second, text: new Date(second * 1000).toISOString().slice(0, -4) };
  return latest.text + (FRACTIONS[Math.floor(ms - second * 1000)] ?? '');
}
