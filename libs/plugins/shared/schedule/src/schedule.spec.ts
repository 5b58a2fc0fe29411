import { ScheduleError, parseSchedule } from './schedule.ts';

/** A Friday. */
const NOW = '2026-12-04T10:30:30.000Z';

const next = (text: string, from = NOW): string => new Date(parseSchedule(text).after(Date.parse(from))).toISOString();

describe('schedules', () => {
  it.each([
    ['* * * * *', '2026-12-04T10:31:00.000Z'],
    ['*/15 * * * *', '2026-12-04T10:45:00.000Z'],
    ['30 10 * * *', '2026-12-05T10:30:00.000Z'],
    ['0 0 * * SAT', '2026-12-05T00:00:00.000Z'],
    ['0 0 * * sun-tue', '2026-12-06T00:00:00.000Z'],
    ['5,10 8-9 1 * ?', '2027-01-01T08:05:00.000Z'],
    ['0 0 29 2 *', '2028-02-29T00:00:00.000Z'],
    ['0 12 1 JAN,jul *', '2027-01-01T12:00:00.000Z'],
    ['40/10 10 * * *', '2026-12-04T10:40:00.000Z'],
    // either day is enough where both are restricted
    ['0 0 13 * fri', '2026-12-11T00:00:00.000Z'],
    ['0 0 */2 * fri', '2026-12-05T00:00:00.000Z'],
    // Cron libraries reject these, or give other times.
    ['0 0 */1 * tue', '2026-12-08T00:00:00.000Z'],
    ['0 0 * * 1/2', '2026-12-07T00:00:00.000Z'],
    ['0,*/20 11 * * *', '2026-12-04T11:00:00.000Z'],
  ])('%j comes next at %s', (text, at) => {
    expect(next(text)).toBe(at);
  });

  it('goes on from each time to the next', () => {
    expect(next('0 * * * *', '2026-12-04T11:00:00.000Z')).toBe('2026-12-04T12:00:00.000Z');
    expect(next('0 0 * * *', '2026-12-31T23:59:59.999Z')).toBe('2027-01-01T00:00:00.000Z');
  });

  it.each([
    ['', 'expected five fields'],
    ['* * * *', 'expected five fields'],
    ['* * * * * *', 'expected five fields'],
    ['@daily', 'expected five fields'],
    ['60 * * * *', 'expected a minute of 0 to 59, got "60"'],
    ['* * 0 * *', 'expected a day of the month of 1 to 31'],
    ['* * * * 7', 'expected a day of the week of 0 to 6'],
    ['* * * foo *', 'expected a month'],
    ['5-1 * * * *', '"5-1" is not a valid minute'],
    ['*/0 * * * *', '"*/0" is not a valid minute'],
    ['*-3 * * * *', '"*-3" is not a valid minute'],
    ['1,,2 * * * *', 'expected a minute'],
    ['0 0 31 2 *', 'never matches a date'],
    ['1'.repeat(2000), 'expected five fields'],
  ])('refuses %j: %s', (text, reason) => {
    expect(() => parseSchedule(text)).toThrow(ScheduleError);
    expect(() => parseSchedule(text)).toThrow(reason);
  });
});
