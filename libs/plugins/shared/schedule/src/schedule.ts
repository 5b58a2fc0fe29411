/** Times that come again and again. */
export interface Schedule {
  /** The first time after the given one. Both in wall-clock milliseconds. */
  after(timeMs: number): number;
}

/** A text that is no schedule. The message is for who wrote it. */
export class ScheduleError extends Error {
  override readonly name = 'ScheduleError';
}

interface Field {
  readonly name: string;
  readonly min: number;
  readonly max: number;
  /** Of the values from `min` on. */
  readonly names?: readonly string[];
}

const MINUTE: Field = { name: 'minute', min: 0, max: 59 };
const HOUR: Field = { name: 'hour', min: 0, max: 23 };
const DAY: Field = { name: 'day of the month', min: 1, max: 31 };
const MONTH_NAMES = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const MONTH: Field = { name: 'month', min: 1, max: 12, names: MONTH_NAMES };
const WEEKDAY: Field = {
  name: 'day of the week',
  min: 0,
  max: 6,
  names: ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'],
};
const LENGTH_MAX = 1000;
const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
/** The 29th of February comes within eight years. */
const DAYS_AHEAD_MAX = 8 * 366 + 1;

/** What a field allows. `any` is a bare `*` or `?`. */
interface Allowed {
  readonly values: ReadonlySet<number>;
  readonly any: boolean;
}

/**
 * Reads the five fields of cron, `minute hour day month weekday`: numbers, names of months and days, `*`, `?`, lists,
 * ranges and steps. Where both days are restricted, one of them is enough (crontab(5)). Times are in UTC.
 *
 * Schedules are stored, and `cron-parser` would change their meaning: it rejects lists whose parts overlap, takes a
 * step of 1 for a restriction of the day, and includes Sunday in the weekdays `1/2`.
 *
 * @example
 *     parseSchedule('0 3 * * SAT').after(clock.nowMs());
 *
 * @throws ScheduleError, also for a time that never comes
 */
export function parseSchedule(text: string): Schedule {
  const parts = text.length > LENGTH_MAX ? [] : text.trim().split(/\s+/);
  const [minute, hour, day, month, weekday, ...rest] = parts;
  if (!minute || !hour || !day || !month || !weekday || rest.length > 0)
    throw new ScheduleError(
      `expected five fields, "minute hour day month weekday", got ${JSON.stringify(text.slice(0, 100))}`,
    );
  const minutes = [...allowedBy(minute, MINUTE).values].sort((a, b) => a - b);
  const hours = [...allowedBy(hour, HOUR).values].sort((a, b) => a - b);
  const isDay = dayTest(allowedBy(day, DAY), allowedBy(month, MONTH), allowedBy(weekday, WEEKDAY));
  const schedule: Schedule = {
    after(timeMs) {
      const today = Math.floor(timeMs / DAY_MS) * DAY_MS;
      for (let ahead = 0; ahead <= DAYS_AHEAD_MAX; ahead++) {
        const dayMs = today + ahead * DAY_MS;
        if (!isDay(new Date(dayMs))) continue;
        for (const h of hours)
          for (const m of minutes) {
            const foundMs = dayMs + h * HOUR_MS + m * MINUTE_MS;
            if (foundMs > timeMs) return foundMs;
          }
      }
      throw new ScheduleError(`${JSON.stringify(text)} never matches a date`);
    },
  };
  schedule.after(0);
  return schedule;
}

function dayTest(day: Allowed, month: Allowed, weekday: Allowed): (date: Date) => boolean {
  return (date) => {
    if (!month.values.has(date.getUTCMonth() + 1)) return false;
    const byDay = day.values.has(date.getUTCDate());
    const byWeekday = weekday.values.has(date.getUTCDay());
    return day.any || weekday.any ? byDay && byWeekday : byDay || byWeekday;
  };
}

/** @throws ScheduleError */
function allowedBy(text: string, field: Field): Allowed {
  const values = new Set<number>();
  let any = false;
  for (const part of text.split(',')) {
    const [, first = '', last, step] = /^([^-/]+)(?:-([^-/]+))?(?:\/(\d+))?$/.exec(part) ?? [];
    const isStar = first === '*' || first === '?';
    const from = isStar ? field.min : numberOf(first, field);
    // `5/10` goes on to the end.
    const to = last !== undefined ? numberOf(last, field) : isStar || step !== undefined ? field.max : from;
    const by = step === undefined ? 1 : Number(step);
    if ((isStar && last !== undefined) || to < from || by < 1)
      throw new ScheduleError(`${JSON.stringify(part)} is not a valid ${field.name}`);
    any ||= isStar && by === 1;
    for (let value = from; value <= to; value += by) values.add(value);
  }
  return { values, any };
}

function numberOf(text: string, field: Field): number {
  const named = field.names?.indexOf(text.toLowerCase()) ?? -1;
  const value = named >= 0 ? field.min + named : /^\d{1,2}$/.test(text) ? Number(text) : Number.NaN;
  if (!(value >= field.min && value <= field.max))
    throw new ScheduleError(
      `expected a ${field.name} of ${String(field.min)} to ${String(field.max)}, got ${JSON.stringify(text)}`,
    );
  return value;
}
