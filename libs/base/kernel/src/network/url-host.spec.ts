import { urlHost } from './url-host.ts';

it.each([
  ['::', '[::]'],
  ['fd00::5', '[fd00::5]'],
  ['[fd00::5]', '[fd00::5]'],
  ['192.0.2.1', '192.0.2.1'],
  ['a.test', 'a.test'],
])('%s is %s in a URL', (host, expected) => {
  expect(urlHost(host)).toBe(expected);
});
