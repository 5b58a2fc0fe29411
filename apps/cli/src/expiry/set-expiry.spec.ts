import { dateToStore } from './set-expiry.ts';

const NOW_MS = Date.parse('2030-01-01T10:00:00.250Z');

describe('the DATE of kv set-expiry', () => {
  it.each([
    ['2032-02-29', '2032-02-29'],
    ['2030-06-01T12:00:00+02:00', '2030-06-01T12:00:00+02:00'],
    ['30d', '2030-01-31T10:00:00Z'],
    ['never', null],
  ])('stores %s as %s', (argument, stored) => {
    expect(dateToStore(argument, NOW_MS)).toBe(stored);
  });

  it.each([
    '',
    '2030',
    '20300131',
    '2030-02-30',
    '2030-13-01',
    '01/02/2030',
    '2030-01-31T12:00:00',
    '-1d',
    '0d',
    'soon',
  ])('rejects "%s"', (argument) => {
    expect(() => dateToStore(argument, NOW_MS)).toThrow(`Invalid DATE "${argument}"`);
  });
});
