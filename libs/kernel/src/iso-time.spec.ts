import { isoTime } from './iso-time.ts';

it('is what `toISOString` gives, in any order of times', () => {
  const times = [0, 999, 1000, 7, -1, -1000, 1_798_264_800_042, 1_798_264_800_999.9, 253_402_300_800_001, 0];
  expect(times.map(isoTime)).toEqual(times.map((ms) => new Date(ms).toISOString()));
});
