import { itemsOf, pairsOf, pathOf, positiveNumber, segmentOf } from './form-values.ts';

it('reads lists and pairs', () => {
  expect(itemsOf(' a, b,,')).toEqual(['a', 'b']);
  expect(pairsOf('Metadata', 'a = b=c\n\nd=')).toEqual({ a: 'b=c', d: '' });
});

it('trims a path, and rejects one that leads elsewhere', () => {
  expect(pathOf('Path', ' /shop /my key/ ')).toBe('shop/my key');
  for (const text of [' ', 't/../elsewhere', 't/ ..', './t', 'a//b'])
    expect(() => pathOf('Path', text)).toThrow(/^Path: /);
});

it('names the field of bad input', () => {
  for (const text of ['a', '=b', 'a=1\na=2']) expect(() => pairsOf('Metadata', text)).toThrow(/^Metadata: /);
  for (const text of ['', '0', 'many', 'Infinity']) expect(() => positiveNumber('Rate', text)).toThrow(/^Rate: /);
  for (const text of [' ', '..', 'a/test']) expect(() => segmentOf('Name', text)).toThrow(/^Name: /);
});
