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

describe('base64 of many slices', () => {
  const text = 'Ab+/'.repeat(50_000);

  it('may have line breaks anywhere', () => {
    expect(base64Fault(`${text.replace(/.{75}/g, '$&\r\n')}AB==\n`)).toBeUndefined();
  });

  it.each(['-', '_', ' ', '\0', 'é', '\u0141'])('is rejected at the position of %j', (sign) => {
    for (const at of [0, 65_535, 65_536, text.length - 1])
      expect(base64Fault(text.slice(0, at) + sign + text.slice(at + 1))).toBe(at);
  });
});
