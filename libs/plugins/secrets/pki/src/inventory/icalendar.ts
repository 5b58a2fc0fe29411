/** Something that happens at one moment. */
export interface CalendarEvent {
  /** The same one each time that it is asked for, and of no other event anywhere. */
  readonly id: string;
  readonly atMs: number;
  readonly summary: string;
  readonly description: string;
}

/** In bytes, without the end of the line (RFC 5545, section 3.1). */
const LINE_MAX = 75;

/** `20270131T235959Z` */
const time = (ms: number): string => `${new Date(ms).toISOString().slice(0, 19).replaceAll(/[-:]/g, '')}Z`;

/** In characters. No calendar shows more, and a name in a certificate may have 60,000. */
const TEXT_MAX = 1000;

/** Texts of certificates may hold any sign (section 3.3.11). */
const text = (value: string): string =>
  value
    .slice(0, TEXT_MAX)
    .toWellFormed()
    .replaceAll(/[\\;,]/g, String.raw`\$&`)
    .replaceAll(/\r\n?|\n/g, String.raw`\n`)
    .replaceAll(/\p{Cc}/gu, '');

/** A long line goes on in the next, after a space; no letter is cut apart. */
function folded(line: string): string {
  let [written, bytes] = ['', 0];
  for (const letter of line) {
    const length = Buffer.byteLength(letter);
    if (bytes + length > LINE_MAX) [written, bytes] = [`${written}\r\n `, 1];
    written += letter;
    bytes += length;
  }
  return written;
}

/** A calendar as programs subscribe to it (RFC 5545, RFC 7986). */
export function writeCalendar(name: string, events: readonly CalendarEvent[], nowMs: number): string {
  const lines = [
    'BEGIN:VCALENDAR',
    'VERSION:2.0',
    'PRODID:-//Coffer//PKI//EN',
    `NAME:${text(name)}`,
    `X-WR-CALNAME:${text(name)}`,
    'REFRESH-INTERVAL;VALUE=DURATION:PT6H',
    ...events.flatMap(({ id, atMs, summary, description }) => [
      'BEGIN:VEVENT',
      `UID:${text(id)}`,
      `DTSTAMP:${time(nowMs)}`,
      `DTSTART:${time(atMs)}`,
      `SUMMARY:${text(summary)}`,
      `DESCRIPTION:${text(description)}`,
      'TRANSP:TRANSPARENT',
      'END:VEVENT',
    ]),
    'END:VCALENDAR',
  ];
  return lines.map((line) => `${folded(line)}\r\n`).join('');
}
