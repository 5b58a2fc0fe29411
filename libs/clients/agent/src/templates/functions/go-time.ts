import { DAYS, GoStruct, LAYOUT_PARTS, MONTHS, TemplateError, timeInLayout, typeOf } from '@coffer/go-template';
import type { Value } from '@coffer/go-template';
import { giving, of } from './define.ts';
import type { Functions } from './define.ts';

export const SECOND = 1_000_000_000n;
const MILLISECOND = 1_000_000n;
const MINUTE_MS = 60_000;

interface Zone {
  readonly offsetMinutes: number;
  readonly zone: string;
}

const UTC: Zone = { offsetMinutes: 0, zone: 'UTC' };

/** Go's `time.Time`, with the methods that read and compare it. */
export class GoTime extends GoStruct {
  /** Since 1970. */
  readonly nanoseconds: bigint;
  readonly zone: Zone;

  constructor(nanoseconds: bigint, zone = UTC) {
    super('time.Time', new Map(), new Map(Object.entries(methodsOf(nanoseconds, zone))));
    this.nanoseconds = nanoseconds;
    this.zone = zone;
  }
}

const ZERO_NANOSECONDS = -62_135_596_800n * SECOND;

/** January 1 of the year 1. */
export const zeroTime = (): GoTime => new GoTime(ZERO_NANOSECONDS);

/** @throws TemplateError for another value */
export function timeOf(value: Value): GoTime {
  if (value instanceof GoTime) return value;
  throw new TemplateError(`expected a time.Time, got ${typeOf(value)}`);
}

/** What is left over of a division that rounds down, before 1970 as after. */
const remainder = (nanoseconds: bigint, unit: bigint): bigint => ((nanoseconds % unit) + unit) % unit;

/** Whole units since 1970. */
export const unitsOf = (nanoseconds: bigint, unit: bigint): bigint =>
  (nanoseconds - remainder(nanoseconds, unit)) / unit;

function methodsOf(nanoseconds: bigint, zone: Zone): Functions {
  const timeMs = Number(unitsOf(nanoseconds, MILLISECOND));
  const detail = { ...zone, nanoseconds: Number(remainder(nanoseconds, SECOND)) };
  const format = (layout: string): string => timeInLayout(timeMs, layout, detail);
  const numbers = { Year: '2006', YearDay: '002', Day: '2', Hour: '15', Minute: '4', Second: '5' };
  const units = { Unix: SECOND, UnixMilli: MILLISECOND, UnixMicro: 1000n, UnixNano: 1n };
  return {
    ...Object.fromEntries(
      Object.entries(numbers).map(([name, layout]) => [name, of([], () => BigInt(format(layout)))]),
    ),
    ...Object.fromEntries(
      Object.entries(units).map(([name, unit]) => [
        name,
        giving(
          'int64',
          of([], () => unitsOf(nanoseconds, unit)),
        ),
      ]),
    ),
    Add: of(['int'], (more) => new GoTime(nanoseconds + more, zone)),
    AddDate: of(['int', 'int', 'int'], (years, months, days) => {
      const local = new Date(timeMs + zone.offsetMinutes * MINUTE_MS);
      const beforeMs = local.getTime();
      const afterMs = local.setUTCFullYear(
        local.getUTCFullYear() + Number(years),
        local.getUTCMonth() + Number(months),
        local.getUTCDate() + Number(days),
      );
      if (Number.isNaN(afterMs)) throw new TemplateError('the date is out of range');
      return new GoTime(nanoseconds + BigInt(afterMs - beforeMs) * MILLISECOND, zone);
    }),
    After: of(['any'], (other) => nanoseconds > timeOf(other).nanoseconds),
    Before: of(['any'], (other) => nanoseconds < timeOf(other).nanoseconds),
    Equal: of(['any'], (other) => nanoseconds === timeOf(other).nanoseconds),
    Format: of(['string'], format),
    IsZero: of([], () => nanoseconds === ZERO_NANOSECONDS),
    MarshalJSON: of([], () => `"${format('2006-01-02T15:04:05.999999999Z07:00')}"`),
    Month: of([], () => format('January')),
    Nanosecond: of([], () => BigInt(detail.nanoseconds)),
    String: of([], () => format('2006-01-02 15:04:05.999999999 -0700 MST')),
    UTC: of([], () => new GoTime(nanoseconds)),
    Weekday: of([], () => format('Monday')),
  };
}

const anyCase = (names: readonly string[], length?: number): RegExp =>
  new RegExp(`^(?:${names.map((name) => name.slice(0, length)).join('|')})`, 'i');
const [TWO, ONE_OR_TWO] = [/^\d\d/, /^\d\d?/];

/** For each part of a layout: what it stands for, and what fits it. */
const READ: Readonly<Record<string, readonly [string, RegExp]>> = {
  January: ['monthName', anyCase(MONTHS)],
  Jan: ['monthName', anyCase(MONTHS, 3)],
  Monday: ['weekday', anyCase(DAYS)],
  Mon: ['weekday', anyCase(DAYS, 3)],
  MST: ['zone', /^(?:[A-Z]{3,5}|[+-]\d+)/],
  '2006': ['year', /^\d{4}/],
  '06': ['shortYear', TWO],
  'Z07:00': ['offset', /^(?:Z|[+-]\d\d:\d\d)/],
  Z0700: ['offset', /^(?:Z|[+-]\d{4})/],
  Z07: ['offset', /^(?:Z|[+-]\d\d)/],
  '-07:00': ['offset', /^[+-]\d\d:\d\d/],
  '-0700': ['offset', /^[+-]\d{4}/],
  '-07': ['offset', /^[+-]\d\d/],
  '002': ['yearDay', /^\d{3}/],
  '01': ['month', TWO],
  '1': ['month', ONE_OR_TWO],
  '02': ['day', TWO],
  _2: ['day', /^ ?\d\d?/],
  '2': ['day', ONE_OR_TWO],
  '15': ['hour', ONE_OR_TWO],
  '03': ['shortHour', TWO],
  '3': ['shortHour', ONE_OR_TWO],
  '04': ['minute', TWO],
  '4': ['minute', ONE_OR_TWO],
  '05': ['second', TWO],
  '5': ['second', ONE_OR_TWO],
  PM: ['half', /^[AP]M/],
  pm: ['half', /^[ap]m/],
};

type Fields = Readonly<Partial<Record<string, string>>>;

const FRACTION = /^(?:[.,]\d+)?/;

/** The pieces of a text by what they stand for; undefined where it does not fit the layout. */
function fieldsOf(layout: string, text: string): Fields | undefined {
  const fields: Record<string, string> = {};
  // Literal text and parts take turns.
  const pieces = layout.split(new RegExp(`(${LAYOUT_PARTS.source})`));
  let rest = text;
  const take = (name: string, pattern: RegExp): boolean => {
    const [found] = pattern.exec(rest) ?? [];
    if (found) fields[name] = found;
    rest = rest.slice(found?.length ?? 0);
    return found !== undefined;
  };
  const fits = pieces.every((piece, at) => {
    if (at % 2 === 0)
      return take('literal', new RegExp(`^${piece.replace(/[\\.+*?()|[\]{}^$]/g, '\\$&').replace(/ +/g, ' +')}`));
    const exact = new RegExp(`^[.,]\\d{${String(piece.length - 1)}}`);
    const [name, pattern] = READ[piece] ?? ['fraction', piece.endsWith('0') ? exact : FRACTION];
    if (!take(name, pattern)) return false;
    // Seconds may have a fraction that the layout does not name.
    return (
      name !== 'second' || (pieces[at + 1] === '' && /^[.,]/.test(pieces[at + 2] ?? '')) || take('fraction', FRACTION)
    );
  });
  return fits && rest === '' ? fields : undefined;
}

/** Midnight of the date in UTC, in milliseconds; NaN where there is no such day. */
function dateOf({ year, shortYear, month = '1', monthName, day = '1', yearDay }: Fields): number {
  const century = Number(shortYear) >= 69 ? 1900 : 2000;
  const fullYear = shortYear === undefined ? Number(year ?? 0) : century + Number(shortYear);
  const index = monthName
    ? MONTHS.findIndex((name) => name.toLowerCase().startsWith(monthName.toLowerCase()))
    : Number(month) - 1;
  const date = new Date(0);
  date.setUTCFullYear(fullYear, yearDay ? 0 : index, Number(yearDay ?? day));
  return date.getUTCFullYear() === fullYear && (yearDay || date.getUTCMonth() === index) ? date.getTime() : Number.NaN;
}

/** Seconds since midnight; NaN where there is no such time. */
function clockOf({ hour = '0', shortHour, half = '', minute = '0', second = '0' }: Fields): number {
  const given = Number(shortHour ?? hour);
  if (given > (shortHour ? 12 : 23) || Number(minute) > 59 || Number(second) > 59) return Number.NaN;
  const hours = /^p/i.test(half) && given < 12 ? given + 12 : /^a/i.test(half) && given === 12 ? 0 : given;
  return (hours * 60 + Number(minute)) * 60 + Number(second);
}

function zoneOf({ offset = 'Z', zone = '' }: Fields): Zone {
  const [, sign = '+', hours = '0', minutes = '0'] = /^([+-])(\d\d):?(\d\d)?/.exec(offset) ?? [];
  const offsetMinutes = Number(`${sign}1`) * (Number(hours) * 60 + Number(minutes));
  return { offsetMinutes, zone: zone || (offsetMinutes === 0 ? 'UTC' : '') };
}

/** Go's `time.Parse`: a text without an offset is in UTC. @returns undefined where it does not fit the layout */
export function parsedTime(layout: string, text: string): GoTime | undefined {
  const fields = fieldsOf(layout, text);
  if (!fields) return undefined;
  const zone = zoneOf(fields);
  const timeMs = dateOf(fields) + clockOf(fields) * 1000 - zone.offsetMinutes * MINUTE_MS;
  if (Number.isNaN(timeMs)) return undefined;
  return new GoTime(BigInt(timeMs) * MILLISECOND + BigInt((fields.fraction ?? '').slice(1, 10).padEnd(9, '0')), zone);
}
