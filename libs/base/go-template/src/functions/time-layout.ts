export const DAYS = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday'] as const;
export const MONTHS = [
  'January',
  'February',
  'March',
  'April',
  'May',
  'June',
  'July',
  'August',
  'September',
  'October',
  'November',
  'December',
] as const;
const DAY_MS = 86_400_000;

/** The parts of Go's reference time, longest first. */
export const LAYOUT_PARTS =
  /January|Jan|Monday|Mon|MST|2006|Z07:00|Z0700|Z07|-07:00|-0700|-07|[.,](?:0+|9+)(?!\d)|002|01|02|03|04|05|06|15|PM|pm|_2|1|2|3|4|5/g;

const two = (value: number): string => String(value).padStart(2, '0');

/** What a time has beyond its milliseconds since 1970. */
export interface TimeDetail {
  /** East of UTC. */
  readonly offsetMinutes: number;
  /** Such as "CET"; '' where only the offset is known. */
  readonly zone: string;
  /** Of its second. */
  readonly nanoseconds: number;
}

/** The parts of a layout that tell the zone. */
function zoneParts({ offsetMinutes, zone }: TimeDetail): Readonly<Record<string, string>> {
  const hours = (offsetMinutes < 0 ? '-' : '+') + two(Math.floor(Math.abs(offsetMinutes) / 60));
  const minutes = two(Math.abs(offsetMinutes) % 60);
  const offsets = Object.entries({ '07:00': `${hours}:${minutes}`, '0700': hours + minutes, '07': hours });
  return {
    MST: zone || hours + minutes,
    ...Object.fromEntries(offsets.map(([part, text]) => [`-${part}`, text])),
    ...Object.fromEntries(offsets.map(([part, text]) => [`Z${part}`, offsetMinutes === 0 ? 'Z' : text])),
  };
}

/**
 * A time in a layout of Go: the reference time `Mon Jan 2 15:04:05 MST 2006`, written as the result is to look
 * (https://pkg.go.dev/time#pkg-constants). In UTC, unless `detail` names a zone.
 */
export function timeInLayout(timeMs: number, layout: string, detail?: TimeDetail): string {
  const time = new Date(timeMs + (detail?.offsetMinutes ?? 0) * 60_000);
  const known = detail ?? { offsetMinutes: 0, zone: 'UTC', nanoseconds: time.getUTCMilliseconds() * 1e6 };
  const year = time.getUTCFullYear();
  const month = MONTHS[time.getUTCMonth()] ?? '';
  const day = DAYS[time.getUTCDay()] ?? '';
  const hours = time.getUTCHours();
  const half = hours % 12 === 0 ? 12 : hours % 12;
  const dayOfYear = Math.floor((time.getTime() - new Date(0).setUTCFullYear(year)) / DAY_MS) + 1;
  const parts: Readonly<Record<string, string>> = {
    January: month,
    Jan: month.slice(0, 3),
    Monday: day,
    Mon: day.slice(0, 3),
    ...zoneParts(known),
    '2006': String(year).padStart(4, '0'),
    '06': two(year % 100),
    '002': String(dayOfYear).padStart(3, '0'),
    '01': two(time.getUTCMonth() + 1),
    '1': String(time.getUTCMonth() + 1),
    '02': two(time.getUTCDate()),
    _2: String(time.getUTCDate()).padStart(2),
    '2': String(time.getUTCDate()),
    '15': two(hours),
    '03': two(half),
    '3': String(half),
    '04': two(time.getUTCMinutes()),
    '4': String(time.getUTCMinutes()),
    '05': two(time.getUTCSeconds()),
    '5': String(time.getUTCSeconds()),
    PM: hours < 12 ? 'AM' : 'PM',
    pm: hours < 12 ? 'am' : 'pm',
  };
  return layout.replace(LAYOUT_PARTS, (part) => parts[part] ?? fraction(part, known.nanoseconds));
}

/** `.000` has as many digits, `.999` no zeros at its end. */
function fraction(part: string, nanoseconds: number): string {
  const digits = String(nanoseconds)
    .padStart(9, '0')
    .padEnd(part.length - 1, '0')
    .slice(0, part.length - 1);
  if (part.endsWith('0')) return `${part[0] ?? '.'}${digits}`;
  const short = digits.replace(/0+$/, '');
  return short === '' ? '' : `${part[0] ?? '.'}${short}`;
}
