import { base64Fault } from './base64.ts';

it.each([
  ['QUJD\n', undefined],
  ['\nQU\r\nJDQQ=\n=\n', undefined],
  ['QUJD\nQUI=\n', undefined],
  ['QUJD\n!', 5],
  ['QU JD', 2],
  ['QUJDQU', 4],
  ['QUJ\n', 1],
  ['Q===', 1],
  ['QQ=', 3],
  ['QQ=Q', 2],
  ['QQ==QQ==', 4],
  ['QUI==', 4],
])('finds the fault of %j where Go does: %s', (text, at) => {
  expect(base64Fault(text)).toBe(at);
});
