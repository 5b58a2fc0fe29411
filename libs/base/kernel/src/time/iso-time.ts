/** Audit entries and answers come by the thousand in a second, and `toISOString` is slow. */
let latest = { second: Number.NaN, text: '' };

const FRACTIONS = Array.from({ length: 1000 }, (_, ms) => `${String(ms).padStart(3, '0')}Z`);

/** RFC 3339 with milliseconds, as `toISOString` has it. @param ms since 1970 */
export function isoTime(ms: number): string {
  const second = Math.floor(ms / 1000);
  if (second !== latest.second) latest = { second, text: new Date(second * 1000).toISOString().slice(0, -4) };
  return latest.text + (FRACTIONS[Math.floor(ms - second * 1000)] ?? '');
}

/** The years 0000 to 9999, in milliseconds since 1970: RFC 3339 and certificates write no others. */
export const WRITABLE_TIME_MS = { least: -62_167_219_200_000, most: 253_402_300_799_999 } as const;

const RFC_3339 = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)$/;

/**
 * Reads a time by RFC 3339, section 5.6. `Date.parse` alone takes 30 February for a day in March, and a time without a
 * zone for that of the machine, which may differ from node to node.
 *
 * @returns milliseconds since 1970; undefined for another text, and for a time outside {@link WRITABLE_TIME_MS}
 */
export function parseIsoTime(text: string): number | undefined {
  const local = RFC_3339.exec(text)?.[1];
  const ms = Date.parse(text);
  if (local === undefined || !(ms >= WRITABLE_TIME_MS.least && ms <= WRITABLE_TIME_MS.most)) return undefined;
  return new Date(`${local}Z`).toISOString().startsWith(local) ? ms : undefined;
}
