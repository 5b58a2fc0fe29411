import { jest } from '@jest/globals';

it.each([
  ['useFakeTimers', 'ManualClock'],
  ['setSystemTime', 'ManualClock'],
  ['setTimeout', 'last argument'],
  ['clearAllMocks', 'mockClear'],
  ['mock', 'pass a fake'],
  ['unstable_mockModule', 'pass a fake'],
  ['retryTimes', 'jest.fn'],
] as const)('names the alternative to jest.%s', (name, alternative) => {
  expect(jest[name]).toThrow(new RegExp(`^jest.${name} is not supported: .*${alternative}`));
});
