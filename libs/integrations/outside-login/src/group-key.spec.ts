import { groupKey } from './group-key.ts';

it.each([
  ['Backend', 'backend'],
  ['Équipe ΔΣ', 'équipe δσ'],
  ['研究/Tools', '研究/tools'],
])('looks for what %s gives under %s', (name, key) => {
  expect(groupKey(name)).toBe(key);
});

it.each([
  ['the sign for Kelvin', 'bac\u212aend'],
  ['the sign for Ångström', '\u212bngström'],
  ['an accent of its own', 'e\u0301quipe'],
  ['another capital theta', '\u03f4'],
])('finds nothing for a name with %s', (_, name) => {
  expect(groupKey(name)).toBeUndefined();
});

it('finds nothing for a name with more marks than can be put in order', () => {
  expect(groupKey(`q${'\u0301'.repeat(31)}`)).toBeUndefined();
});
