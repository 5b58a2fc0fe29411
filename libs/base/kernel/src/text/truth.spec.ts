import { parseTruth } from './truth.ts';

it.each([
  [['1', 't', 'T', 'true', 'TRUE', 'True'], true],
  [['0', 'f', 'F', 'false', 'FALSE', 'False'], false],
  [['', 'yes', 'tRUE', ' true', '01'], undefined],
])('%j is %s', (texts, truth) => {
  expect(texts.map(parseTruth)).toEqual(texts.map(() => truth));
});
