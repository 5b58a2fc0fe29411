import { partsOfDn } from './distinguished-name.ts';
import { escapeDnValue, escapeFilterValue } from './escape.ts';

describe('distinguished names', () => {
  it('fall into their parts', () => {
    expect(partsOfDn('CN=Ann  Berg , ou=people;dc=example+dc=com')).toEqual([
      { type: 'CN', value: 'Ann  Berg' },
      { type: 'ou', value: 'people' },
      { type: 'dc', value: 'example' },
      { type: 'dc', value: 'com' },
    ]);
    expect(partsOfDn('2.5.4.3=x')).toEqual([{ type: '2.5.4.3', value: 'x' }]);
  });

  it('have values with any character in them', () => {
    for (const value of ['a,b', 'a+b=c', ' blanks ', '#1', 'back\\slash', 'Zoë', '"x"<y>;', 'a\0b', ''])
      expect(partsOfDn(`cn=${escapeDnValue(value)},dc=com`)?.[0]).toEqual({ type: 'cn', value });
  });

  it('are told from other texts', () => {
    for (const text of ['', 'engineers', 'a b=c', 'cn=a,', 'cn=a,b', '=x', 'cn=a\\'])
      expect(partsOfDn(text)).toBeUndefined();
  });

  it('are read in no time, however long they are', () => {
    expect(partsOfDn(`cn=${' '.repeat(50_000)}\\`)).toBeUndefined();
    expect(partsOfDn(`cn=a${' '.repeat(50_000)}b`)?.[0]?.value).toHaveLength(50_002);
  });
});

describe('texts in filters', () => {
  it('stand for themselves alone', () => {
    expect(escapeFilterValue('a*(b)\\\0é')).toBe('a\\2a\\28b\\29\\5c\\00é');
  });
});
