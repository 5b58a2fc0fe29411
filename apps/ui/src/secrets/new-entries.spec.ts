import { valuesOfEntries } from './new-entries.ts';

const rows = (...pairs: readonly (readonly [string, string])[]) => pairs.map(([name, value]) => ({ name, value }));

it('trims keys, keeps values, and leaves out only empty rows and empty suggestions', () => {
  const entries = rows(['HINT', ''], ['PASS ', ' x '], ['EMPTY', ''], ['', '']);
  expect(valuesOfEntries(entries, ['HINT'])).toEqual({ PASS: ' x ', EMPTY: '' });
});

it('rejects a row that it would drop, and names its field', () => {
  expect(() => valuesOfEntries(rows(['PASS', '1'], ['PASS ', '2']), [])).toThrow('key-2: "PASS" appears twice');
  expect(() => valuesOfEntries(rows([' ', 'value']), [])).toThrow('key-1: enter a key');
});
