import { ago, lasts, listed } from './time.ts';

it('says how long ago something was', () => {
  const before = (seconds: number): string => ago(new Date().getTime() - seconds * 1000 - 500);
  expect([3, 70, 3700, 26 * 3600, 13 * 86_400, 15 * 86_400, 800 * 86_400].map(before)).toEqual([
    'just now',
    '1 minute ago',
    '1 hour ago',
    '26 hours ago',
    '13 days ago',
    '2 weeks ago',
    '2 years ago',
  ]);
});

it('says how long something lasts', () => {
  expect([-1, 59, 120, 7500, 40_000, 345_600].map(lasts)).toEqual([
    '0 s',
    '59 s',
    '2 min',
    '2 h 05 min',
    '11 h',
    '4 days',
  ]);
});

it('lists names as people do', () => {
  expect([[], ['a'], ['a', 'b'], ['a', 'b', 'c']].map(listed)).toEqual(['', 'a', 'a and b', 'a, b and c']);
});
