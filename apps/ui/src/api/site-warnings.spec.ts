import { dismissWarnings, noteSiteWarnings, siteWarnings } from './site-warnings.ts';

afterEach(() => siteWarnings.set([]));

it('shows each warning of a response once, until it is dismissed', () => {
  noteSiteWarnings(JSON.stringify({ warnings: ['first', 'second'] }));
  noteSiteWarnings(JSON.stringify({ warnings: ['second', 'third'] }));
  dismissWarnings(['first']);
  expect(siteWarnings.get()).toEqual(['second', 'third']);
});

it.each(['', 'path,"warnings":[', '{"data":{"warnings":["a value"]},"warnings":null}'])('finds none in %j', (text) => {
  noteSiteWarnings(text);
  expect(siteWarnings.get()).toEqual([]);
});
