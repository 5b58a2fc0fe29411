import { codesOfHeader } from './shown-codes.ts';

it('reads no more codes of a header than a login can need', () => {
  expect(codesOfHeader(['a:1, b', 'a:2'])).toEqual(
    new Map([
      ['a', ['1', '2']],
      ['b', []],
    ]),
  );
  expect(codesOfHeader('a:1,'.repeat(100))?.get('a')).toHaveLength(100);
  expect(() => codesOfHeader('a:1,'.repeat(101))).toThrow('X-Vault-MFA: expected at most 100 codes');
});
