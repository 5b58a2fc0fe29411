import { isoTime, parseIsoTime } from './iso-time.ts';

it('is what `toISOString` gives, in any order of times', () => {
  const times = [0, 999, 1000, 7, -1, -1000, 1_798_264_800_042, 1_798_264_800_999.9, 253_402_300_800_001, 0];
  expect(times.map(isoTime)).toEqual(times.map((ms) => new Date(ms).toISOString()));
});

it.each([
  ['2028-02-29T00:00:00Z', Date.UTC(2028, 1, 29)],
  ['2030-01-01T01:30:00.123456789+01:30', Date.UTC(2030, 0, 1, 0, 0, 0, 123)],
  ['9999-12-31T23:59:59Z', Date.UTC(9999, 11, 31, 23, 59, 59)],
  ['2030-02-30T00:00:00Z', undefined],
  ['2030-01-01T24:00:00Z', undefined],
  ['2030-13-01T00:00:00Z', undefined],
  ['2030-01-01T00:00:00', undefined],
  ['2030-01-01T00:00:00+25:00', undefined],
  ['2030-01-01', undefined],
  ['0000-01-01T00:00:00+01:00', undefined],
  ['9999-12-31T23:59:59-01:00', undefined],
])('reads %s as %s', (text, ms) => {
  expect(parseIsoTime(text)).toBe(ms);
});
